import ShoalCore

/// Checks regularly whether the service that embeds a member is healthy. While the service is unhealthy, the member is
/// not `isAvailable`: healthy members coordinate, own its keys and get its work. It keeps its replicas and its vote.
///
/// ```swift
/// configuration.healthCheck = HealthCheck(startsUnavailable: true) { try await database.ping() }
/// ```
/// When no member is healthy, all of them get calls; see `MeshConfiguration.panicThreshold`.
public struct HealthCheck: Sendable {
  /// Checks the service. It throws when the service is unhealthy, and the error says why.
  public var check: @Sendable () async throws -> Void
  /// The pause between two checks; at least 1 ms. Default 2 s.
  public var interval: Duration
  /// The timeout of one check. When it passes, the check is cancelled and counts as failed. Default 2 s.
  public var timeout: Duration
  /// How many checks in a row must fail before the member steps aside, that is, stops being `isAvailable`. Default 3.
  public var failuresToStepAside: Int
  /// How many checks in a row must succeed before the member is available again. Default nil: the checks of ten
  /// seconds, whatever their `interval`.
  public var successesToReturn: Int?
  /// Whether the member gets no calls until a check has passed, as with a readiness probe of Kubernetes. Default false.
  public var startsUnavailable: Bool = false
  /// Whether the service runs in another process, as beside an agent. The member then goes on serving its data.
  package var isForOtherProcess = false

  /// - Parameter check: checks the service, and throws when it is unhealthy.
  public init(
    interval: Duration = .seconds(2), timeout: Duration = .seconds(2), failuresToStepAside: Int = 3,
    _ check: @escaping @Sendable () async throws -> Void
  ) {
    self.check = check
    self.interval = interval
    self.timeout = timeout
    self.failuresToStepAside = failuresToStepAside
  }

  /// - Parameter check: checks the service, and throws when it is unhealthy.
  public init(
    interval: Duration = .seconds(2), timeout: Duration = .seconds(2), failuresToStepAside: Int = 3,
    startsUnavailable: Bool, _ check: @escaping @Sendable () async throws -> Void
  ) {
    self.init(interval: interval, timeout: timeout, failuresToStepAside: failuresToStepAside, check)
    self.startsUnavailable = startsUnavailable
  }

  /// The condition in which a member with this check starts.
  var firstCondition: MemberCondition {
    var condition = MemberCondition()
    (condition.hasCheck, condition.checksOtherProcess) = (true, isForOtherProcess)
    condition.impairments = startsUnavailable ? .starting : []
    return condition
  }
}
