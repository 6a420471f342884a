public import Shoal

/// Limits how often something is done in the whole cluster.
///
/// ```swift
/// RateLimiter.register(in: &configuration.handlers)                // before the node starts, on all members
/// let limiter = RateLimiter("mail", on: mesh, limit: 100, per: .seconds(1))
/// guard try await limiter.allows(sender) else { return .tooManyRequests }
/// ```
/// Each key has its own limit. The default algorithm is a token bucket, which limits the average rate and allows up to
/// twice the limit in one span. Choose `Algorithm.slidingWindow` where no span may have more uses than the limit.
///
/// A new limit or span applies from the next call on. Earlier uses still count, up to the new limit.
public struct RateLimiter: Sendable {
  /// How a limiter counts uses. Limiters with equal names share their counts only if they have the same algorithm.
  #if hasAttribute(nonexhaustive)
  @nonexhaustive(warn)
  #endif
  public enum Algorithm: String, Sendable, CaseIterable {
    /// A bucket holds up to `limit` tokens, starts full, and refills evenly by `limit` tokens in each span. Each use
    /// takes one token.
    ///
    /// After a pause, one span can have up to twice the limit: the full bucket, and the tokens that refill meanwhile.
    case tokenBucket = "token-bucket"
    /// Each use counts for one span, so no span has more than `limit` uses. A key takes up to 3 KB in the store.
    ///
    /// Limits up to 64 are exact. Larger limits count uses in 64 groups, and a group counts until its last use is one
    /// span old. A use can then be refused although up to 1/64 of the limit is free. The span is rounded up to whole
    /// milliseconds.
    case slidingWindow = "sliding-window"
  }

  /// Whether a use is allowed, and when to retry a refused one.
  public struct Decision: Sendable, Hashable {
    /// Whether the use is within the limit. Only allowed uses are counted.
    public let isAllowed: Bool
    /// Time until the next use is allowed, unless another caller takes it first; nil when this use is allowed.
    public let retryAfter: Duration?

    fileprivate init(retryAfter: Duration?) {
      isAllowed = retryAfter == nil
      self.retryAfter = retryAfter
    }
  }

  private let name: String
  private let algorithm: Algorithm
  private let spend: Spend
  private let window: SlidingWindow
  private let budgets: Store<Double>
  private let windows: Store<[SlidingWindow.Slot]>

  /// The timeout of one call of `allows` or `take`.
  public var timeout: Duration

  /// Describes a token bucket. Create it on each member at its start, since each key is counted by the member that owns
  /// it.
  ///
  /// - Parameters:
  ///   - name: the name of the limit, without "/".
  ///   - mesh: a member of a cluster with stores.
  ///   - limit: the capacity of each key's bucket, and the number of uses that refill in a span.
  ///   - span: time in which an empty bucket becomes full again.
  ///   - timeout: how long `allows` and `take` may take. Default 14 s, which outlasts a failover.
  public init(_ name: String, on mesh: Mesh, limit: Int, per span: Duration, timeout: Duration = .seconds(14)) {
    self.init(name, on: mesh, limit: limit, per: span, algorithm: .tokenBucket, timeout: timeout)
  }

  /// Describes a limit with a chosen algorithm. Create it on each member at its start, since each key is counted by the
  /// member that owns it.
  ///
  /// - Parameters:
  ///   - name: the name of the limit, without "/".
  ///   - mesh: a member of a cluster with stores.
  ///   - limit: uses of each key in a span: on average for a token bucket, at most for a sliding window.
  ///   - span: the time to which the limit applies.
  ///   - algorithm: how uses are counted.
  ///   - timeout: how long `allows` and `take` may take. Default 14 s, which outlasts a failover.
  public init(
    _ name: String, on mesh: Mesh, limit: Int, per span: Duration, algorithm: Algorithm,
    timeout: Duration = .seconds(14)
  ) {
    self.name = name
    self.algorithm = algorithm
    self.timeout = timeout
    spend = Spend(limit: limit, seconds: span / .seconds(1))
    window = SlidingWindow(limit: limit, span: span)
    budgets = mesh.store("limits", of: Double.self)
    windows = mesh.store("limits.windows", of: [SlidingWindow.Slot].self)
    Self.register(in: &mesh.handlers)
  }

  /// Lets a member count uses for other members as soon as it starts, with both algorithms. Without this call, the
  /// member does so only once it has created its first `RateLimiter`.
  ///
  /// Until then the other members update the counts themselves. That is slower and stricter: each allowed use delays
  /// later ones by about a round trip and a millisecond.
  ///
  /// - Parameter handlers: the handlers of `MeshConfiguration`.
  public static func register(in handlers: inout MessageHandlers) {
    handlers.onUpdate(Spend.self)
    handlers.onUpdate(SlidingWindow.self)
  }

  /// Counts one use of a key if the limit allows it, and returns whether it does.
  ///
  /// - Parameter key: what is limited, such as a user. Together with the limiter's name it has up to 511 bytes, and no
  ///   control characters.
  /// - Throws: `StoreError`, with code `.invalidInput` for an invalid key. With any other code, the use could not be
  ///   checked: decide yourself whether to allow it.
  public func allows(_ key: String = "") async throws(StoreError) -> Bool {
    switch algorithm {
    case .tokenBucket: try await budgets.within(timeout).update("\(name)/\(key)", spend)
    case .slidingWindow: try await take(key).isAllowed
    }
  }

  /// Counts one use of a key as `allows` does, and also says when to retry after a refusal. With a token bucket, a
  /// refusal costs a second call to the store.
  ///
  /// - Parameter key: what is limited, such as a user.
  /// - Throws: as `allows` does.
  public func take(_ key: String = "") async throws(StoreError) -> Decision {
    switch algorithm {
    case .tokenBucket:
      let end = budgets.bytes.clock.now + timeout
      if try await allows(key) { return Decision(retryAfter: nil) }
      // The answer of `Spend` has no time, and stays as it is because members of release 0.3 give and read it.
      do throws(StoreError) {
        let entry = try await budgets.within(max(.zero, end - budgets.bytes.clock.now)).get("\(name)/\(key)")
        return Decision(retryAfter: spend.wait(for: UpdatedEntry(value: entry?.value, timeLeft: entry?.timeLeft)))
      } catch { return Decision(retryAfter: spend.longestWait) }
    case .slidingWindow:
      let wait = try await windows.within(timeout).update("\(name)/\(key)", window)
      return Decision(retryAfter: wait > 0 ? .nanoseconds(wait) : nil)
    }
  }

  /// Takes one use from a budget.
  ///
  /// The entry lives until its budget is full again. Its value is the rate at which the budget refills, in uses per
  /// microsecond and negative. A member that has another limit needs this rate to compute how much of the budget is
  /// used.
  ///
  /// Releases before 0.3 store how many uses were left, and let the entry live for the whole span. When they read an
  /// entry, they add to its value what has refilled since. This also works for the present format, because its value is
  /// too small to matter.
  package struct Spend: EntryUpdate, NamedMessage {
    package static let messageName = "shoal.RateLimiter.Spend"

    private let limit: Int
    private let seconds: Double

    package init(limit: Int, seconds: Double) {
      self.limit = limit
      self.seconds = seconds
    }

    /// The span in seconds, limited to about 30 years so that it can be added to any time.
    private var span: Double { min(seconds, 1e9) }

    package func apply(to budget: inout UpdatedEntry<Double>) -> Bool {
      guard limit > 0, span > 0 else { return limit > 0 }
      let limit = Double(limit)
      let used = min(max(0, used(of: budget)), limit)
      // The tolerance keeps rounding errors from refusing the last use.
      let isAllowed = used + 1 <= limit + 1e-6
      let value = -limit / span / 1e6
      // A budget that was stored under another limit is converted even when no use is left: from then on, it refills at
      // the rate of the new limit.
      guard isAllowed || budget.value != value || budget.timeLeft ?? .zero > .seconds(span) else { return false }
      budget = UpdatedEntry(value: value, timeLeft: .seconds(min(isAllowed ? used + 1 : used, limit) / limit * span))
      return isAllowed
    }

    /// Time until an empty budget has one use again. With a limit of zero, this is the span.
    fileprivate var longestWait: Duration { .seconds(max(0, span) / Double(max(1, limit))) }

    /// Time until a budget has one use again.
    fileprivate func wait(for budget: UpdatedEntry<Double>) -> Duration {
      limit > 0 ? longestWait * min(max(0, used(of: budget) + 1 - Double(limit)), 1) : longestWait
    }

    /// How much of a budget has not been refilled yet.
    private func used(of budget: UpdatedEntry<Double>) -> Double {
      guard let value = budget.value, let rest = budget.timeLeft.map({ $0 / .seconds(1) }) else { return 0 }
      guard value >= 0 else { return rest * -value * 1e6 }
      return Double(limit) * (1 - max(0, span - rest) / span) - value
    }
  }
}

extension Store {
  /// This store with another timeout for its calls.
  func within(_ timeout: Duration) -> Store {
    var store = self
    store.bytes.timeout = timeout
    return store
  }
}
