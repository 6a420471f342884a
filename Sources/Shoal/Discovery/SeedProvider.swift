public import ShoalCore

/// A registry of member addresses, such as a cloud provider's API or a table in a database.
///
/// ```swift
/// struct Registry: SeedProvider {
///   func addresses() async throws -> [String] { try await table.all() }
///   func announce(_ member: Member) async throws { try await table.put("\(member.endpoint)", for: .seconds(90)) }
///   func withdraw(_ member: Member) async throws { try await table.remove("\(member.endpoint)") }
/// }
/// configuration.seedProviders = [Registry()]
/// ```
/// Each call is cancelled after 10 s. Errors are logged, and never stop the member.
public protocol SeedProvider: Sendable {
  /// Returns addresses of members, as `HOST:PORT` or `HOST`.
  ///
  /// It is called at each attempt to join, and later to find lost members again. The answer only adds addresses to
  /// try: a member that it omits stays a member. A process that gets only its own address founds the cluster. A process
  /// that gets no address keeps asking.
  func addresses() async throws -> [String]

  /// Enters this process into the registry. Default: does nothing.
  ///
  /// It is called before the first call of `addresses`, when the member's address changes, and every 30 s, or 5 s after
  /// an error. Let entries expire, because a member that crashes cannot withdraw.
  func announce(_ member: Member) async throws

  /// Removes this process from the registry, when it begins a graceful leave, and before it announces another address.
  /// Default: does nothing.
  func withdraw(_ member: Member) async throws
}

extension SeedProvider {
  /// Does nothing.
  public func announce(_ member: Member) async throws {}
  /// Does nothing.
  public func withdraw(_ member: Member) async throws {}
}

/// The reason why a source of seeds could not be read or changed.
struct SeedFailure: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}
