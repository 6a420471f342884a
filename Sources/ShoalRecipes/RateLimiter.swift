public import Shoal

/// Limits how often something is done in the whole cluster.
///
/// ```swift
/// RateLimiter.register(in: &configuration.handlers)                // before the node starts, on all members
/// let limiter = RateLimiter("mail", on: mesh, limit: 100, per: .seconds(1))
/// guard try await limiter.allows(sender) else { return .tooManyRequests }
/// ```
/// Each key has a budget that refills evenly. After a pause, the whole limit can be used at once. On average, no more
/// is allowed than the limit says.
///
/// A new limit or span applies from the next call on. Earlier uses still count, up to the new limit.
public struct RateLimiter: Sendable {
  private let name: String
  private let spend: Spend
  private var budgets: Store<Double>

  /// Longest time that one call of `allows` takes.
  public var timeout: Duration {
    get { budgets.bytes.timeout }
    set { budgets.bytes.timeout = newValue }
  }

  /// Describes a limit. Create it on each member at its start, since each key is counted by the member that owns it.
  ///
  /// - Parameters:
  ///   - name: the name of the limit, without "/".
  ///   - mesh: a member of a cluster with stores.
  ///   - limit: how many uses of each key are allowed in a span.
  ///   - span: time in which an empty budget becomes full again.
  ///   - timeout: how long `allows` may take. Default 10 s.
  public init(_ name: String, on mesh: Mesh, limit: Int, per span: Duration, timeout: Duration = .seconds(10)) {
    self.name = name
    spend = Spend(limit: limit, seconds: span / .seconds(1))
    budgets = mesh.store("limits", of: Double.self)
    budgets.bytes.timeout = timeout
    Self.register(in: &mesh.handlers)
  }

  /// Lets a node count uses for other members as soon as it starts. Without this call, it does so from its first
  /// `RateLimiter` on, and until then the other members have to change the counts themselves, which is slower.
  /// At hundreds of uses a second for one key, it may also allow up to twice the limit.
  ///
  /// - Parameter handlers: those of `MeshConfiguration`.
  public static func register(in handlers: inout MessageHandlers) { handlers.onUpdate(Spend.self) }

  /// Counts one use of a key if the limit allows it, and returns whether it does.
  ///
  /// - Parameter key: what is limited, such as a user. Together with the limiter's name it has up to 511 bytes, and no
  ///   control characters.
  /// - Throws: `StoreError`, with code `.invalidInput` for an invalid key. With any other code, the use could not be
  ///   checked: decide yourself whether to allow it.
  public func allows(_ key: String = "") async throws(StoreError) -> Bool {
    try await budgets.update("\(name)/\(key)", spend)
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

    /// How much of a budget has not been refilled yet.
    private func used(of budget: UpdatedEntry<Double>) -> Double {
      guard let value = budget.value, let rest = budget.timeLeft.map({ $0 / .seconds(1) }) else { return 0 }
      guard value >= 0 else { return rest * -value * 1e6 }
      return Double(limit) * (1 - max(0, span - rest) / span) - value
    }
  }
}
