/// Identifies a task while it runs, so that a call can notice that it would wait for its own task.
package struct TaskIdentity: Hashable, Sendable {
  /// A task and its `UnsafeCurrentTask` both hash the task's address.
  private let hash: Int?

  package static var current: TaskIdentity { TaskIdentity(hash: unsafe withUnsafeCurrentTask { unsafe $0?.hashValue }) }
}

extension TaskIdentity {
  init(_ task: Task<Void, Never>) { hash = task.hashValue }
}
