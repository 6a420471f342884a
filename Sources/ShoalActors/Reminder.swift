import Distributed
import Shoal

/// A keyed actor that can set a reminder, which activates it at a later time. With `entryStorage`, the reminder
/// survives a restart of all members.
///
/// ```swift
/// distributed actor Cart: RemindedActor {
///   distributed func add(_ item: Item) async throws {
///     try await items.update { $0.append(item) }
///     try await remind(after: .seconds(86_400))      // a day after the last item
///   }
///   func reminded() async throws { try await items.remove() }
/// }
/// ```
/// An actor has at most one reminder, and only in a mesh with stores. The reminder fires at least once, and never
/// early.
public protocol RemindedActor: DistributedActor where ActorSystem == MeshActorSystem {
  /// Does what the reminder was for. When this throws, the reminder fires again after a second, then after two, four
  /// and so on, up to a minute.
  func reminded() async throws
}

extension RemindedActor {
  /// Sets the reminder of this actor, replacing the previous one. The reminder stays set even if this process dies.
  ///
  /// - Throws: `StoreError`. Its `mayBeApplied` says whether the reminder may have been set despite the error.
  public func remind(after span: Duration) async throws { try await actorSystem.remind(id, after: span) }

  /// Removes the reminder of this actor.
  ///
  /// - Throws: `StoreError`.
  public func cancelReminder() async throws { try await actorSystem.remind(id, after: nil) }
}

extension MeshActorSystem {
  /// Sets or removes the reminder of an actor.
  ///
  /// - Parameter span: nil removes the reminder.
  fileprivate func remind(_ identity: ActorIdentity, after span: Duration?) async throws(StoreError) {
    guard let mesh, identity.node == nil else {
      throw StoreError(.invalidInput, "only keyed actors have reminders, and \(identity) has no key")
    }
    let reminders = Self.reminders(of: identity.type, in: mesh)
    try await ActorCallContext.noting { () throws(StoreError) in
      guard let span else { return try await reminders.remove(identity.key) }
      try await reminders.set(identity.key, true, dueAfter: span)
    }
  }

  /// Time after which a reminder is due again when its actor is being handed over, or has a full mailbox.
  private static let reminderPause = Duration.milliseconds(200)

  /// Wakes the actors of a type whose reminders are due, while this member owns their keys.
  ///
  /// - Parameter limit: how many reminders run at once.
  func takeReminders(of type: String, in mesh: Mesh, limit: Int) {
    clock.runtime.detachedTask {
      await Self.reminders(of: type, in: mesh).handleDue(maxConcurrent: limit) { reminder in
        let outcome = await self.wake(ActorIdentity(type: type, key: reminder.key))
        if case .failed(let error) = outcome, error.code == .unavailable, !error.mayHaveRun {
          return Self.reminderPause
        }
        if let error = outcome.error { throw error }
        return nil
      }
    }
  }

  private static func reminders(of type: String, in mesh: Mesh) -> Store<Bool> {
    mesh.store("reminders of \(type)", of: Bool.self)
  }

  private func wake(_ identity: ActorIdentity) async -> ActorCallOutcome {
    await visit(IncomingActorCall(identity: identity)) { [self] actor in
      guard let actor = actor as? any RemindedActor else { return .returned(nil) }
      return await remind(actor)
    }
  }

  private func remind(_ actor: some RemindedActor) async -> ActorCallOutcome {
    do {
      try await actor.whenLocal { actor in try await actor.reminded() }
      return .returned(nil)
    } catch { return ActorCallOutcome(error, of: RemoteCallTarget("reminded()")) }
  }
}
