/// Runs `body` for all numbers concurrently, and returns the results in order. Throws the first error in that order,
/// once all have ended.
func concurrently<Value: Sendable, Failure: Error>(
  _ numbers: Range<Int>, _ body: @escaping @Sendable (Int) async throws(Failure) -> Value
) async throws(Failure) -> [Value] {
  let results = await withTaskGroup(of: (Int, Result<Value, Failure>).self) { group in
    for number in numbers {
      group.addTask {
        do throws(Failure) { return (number, .success(try await body(number))) } catch {
          return (number, .failure(error))
        }
      }
    }
    return await group.reduce(into: []) { $0.append($1) }
  }
  return try results.sorted { $0.0 < $1.0 }.map { result throws(Failure) in try result.1.get() }
}

/// Runs `body` for all numbers, `limit` at a time, and returns the results in order. Starts no more after an error.
package func concurrently<Value: Sendable, Failure: Error>(
  _ numbers: Range<Int>, limit: Int, _ body: @escaping @Sendable (Int) async throws(Failure) -> Value
) async throws(Failure) -> [Value] {
  var values: [Value] = []
  for start in stride(from: numbers.lowerBound, to: numbers.upperBound, by: limit) {
    values += try await concurrently(start..<min(start + limit, numbers.upperBound), body)
  }
  return values
}
