extension [ClosedRange<Double>] {
  /// These times in their order, with those joined that overlap or are at most `gap` apart.
  func merged(gap: Double = 0) -> Self {
    sorted { $0.lowerBound < $1.lowerBound }.reduce(into: []) { merged, span in
      guard let last = merged.last, span.lowerBound <= last.upperBound + gap else { return merged.append(span) }
      merged[merged.count - 1] = last.lowerBound...Swift.max(last.upperBound, span.upperBound)
    }
  }

  /// The times that lie both in these and in the others.
  func intersection(_ others: Self) -> Self {
    let others = others.merged()
    return merged().flatMap { span in
      others[others.place { $0.upperBound >= span.lowerBound }...].prefix { $0.overlaps(span) }
        .map { $0.clamped(to: span) }
    }
  }

  /// These times without the others.
  func subtracting(_ others: Self) -> Self {
    let others = others.merged()
    let (starts, ends) = ([-.infinity] + others.map(\.upperBound), others.map(\.lowerBound) + [.infinity])
    return intersection(zip(starts, ends).filter { $0 < $1 }.map { $0...$1 })
  }

  var seconds: Double { reduce(0) { $0 + $1.upperBound - $1.lowerBound } }
}

extension [OutageReport.Span] {
  var times: [ClosedRange<Double>] { map { $0.start...$0.end } }
}
