public import Shoal

/// Assigns each session to one member, and keeps the session's state in the cluster.
///
/// ```swift
/// let sessions = StickySessions("chat", on: mesh, of: Chat.self, life: .seconds(1_800))
/// let session = try await sessions.open("user:7") { Chat() }
/// if session.member == mesh.id { … } else { … forward the call to session.member … }
/// ```
/// A session stays at its member when others join. When its member dies, drains or leaves, the next call moves it to
/// another one, with its state.
///
/// Members that run adjacent releases share sessions. Properties that a state lacks are taken from a new state, and
/// `save` preserves fields that only the other release knows.
public struct StickySessions<State: Codable & Sendable>: Sendable {
  /// A session: its member and its state.
  public struct Session: Codable, Sendable {
    /// The member that serves the session.
    public let member: NodeID
    /// The state that was saved last.
    public let state: State
  }

  private let mesh: Mesh
  private let entries: Store<Session>
  private let life: Duration
  private let tags: [String: String]
  /// Chooses the member for a session; nil for any member at random.
  private var rule: PickRule?

  /// Describes a group of sessions.
  ///
  /// - Parameters:
  ///   - name: the name of the group, equal on all members.
  ///   - mesh: a member of a cluster with stores.
  ///   - type: the type of a session's state.
  ///   - life: the time to live (TTL) of a session, counted from when it was last opened, moved or saved.
  ///   - tags: tags that members must have to get sessions. Default: none.
  public init(
    _ name: String, on mesh: Mesh, of type: State.Type, life: Duration, tagged tags: [String: String] = [:]
  ) {
    self.mesh = mesh
    self.life = life
    self.tags = tags
    entries = mesh.store("sessions.\(name)", of: Session.self)
  }

  /// Describes a group of sessions whose members a rule chooses, instead of chance: for a new session, and for a session
  /// that has to move. The rule may choose this member.
  public init(
    _ name: String, on mesh: Mesh, of type: State.Type, life: Duration, tagged tags: [String: String] = [:],
    rule: PickRule
  ) {
    self.init(name, on: mesh, of: type, life: life, tagged: tags)
    self.rule = rule
  }

  /// Finds a session, or begins it.
  ///
  /// - Parameter begin: makes the state of a new session.
  /// - Throws: `StoreError`, and what `begin` throws.
  public func open(_ id: String, _ begin: () throws -> State) async throws -> Session {
    let former = try await find(id, begin)?.value
    let hosts = mesh.servingMembers(tagged: tags)
    if let former, hosts.contains(where: { $0.id == former.member }) { return former }
    let state = try former?.state ?? begin()
    var generator = mesh.clock.runtime.generator
    let host = if let rule { mesh.pick(rule, from: hosts) } else { hosts.randomElement(using: &generator) }
    var session = Session(member: host?.id ?? mesh.id, state: state)
    // An update preserves what only another release knows of the state.
    try await entries(with: state).update(id, expiresAfter: life) { present in
      if let present, present.member != former?.member {
        // Another member has begun or moved the session at the same time, so its choice holds.
        session = present
      } else {
        session = Session(member: session.member, state: try present?.state ?? (former == nil ? state : begin()))
      }
      return session
    }
    return session
  }

  /// Reads a session. Properties that its state lacks are taken from a new state.
  private func find(_ id: String, _ begin: () throws -> State) async throws -> StoredValue<Session>? {
    do throws(StoreError) { return try await entries.get(id) } catch {
      guard error.code == .notCodable else { throw error }
    }
    return try await entries(with: try begin()).get(id)
  }

  private func entries(with state: State) -> Store<Session> {
    var entries = entries
    entries.defaults = Session(member: mesh.id, state: state)
    return entries
  }

  /// Thrown when a session has moved to another member.
  private struct Moved: Error {}

  /// Saves the state of a session at this member.
  ///
  /// - Returns: false when the session has moved to another member. This member must then stop serving it.
  /// - Throws: `StoreError`.
  public func save(_ id: String, _ state: State) async throws(StoreError) -> Bool {
    do {
      try await entries(with: state).update(id, expiresAfter: life) { session in
        guard session?.member == mesh.id else { throw Moved() }
        return Session(member: mesh.id, state: state)
      }
      return true
    } catch let error as StoreError { throw error } catch { return false }
  }

  /// Ends a session.
  public func end(_ id: String) async throws(StoreError) { try await entries.remove(id) }
}
