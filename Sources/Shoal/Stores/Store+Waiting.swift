import ShoalStore

extension Store {
  /// Waits until there is no entry under a key, because it was removed or has expired. Returns at once if there is
  /// none, and when the task is cancelled.
  ///
  /// The owner reports changes, so that waiting costs one call in 20 seconds, and two for each change.
  ///
  /// - Throws: `StoreError` when the key's owner cannot be reached.
  public func waitUntilAbsent(_ key: String) async throws(StoreError) {
    try await bytes.wait(on: key) { $0 == nil }
  }
}

extension ByteStore {
  /// Waits until the entry under a key no longer has a version. Also returns after `limit`, and when the task is
  /// cancelled.
  ///
  /// - Parameter version: the version that the caller has read; nil if there was no entry.
  /// - Throws: `StoreError` when the key's owner cannot be reached.
  public func waitForChange(of key: String, from version: UInt64?, atMost limit: Duration) async throws(StoreError) {
    do {
      try await runtime.attempt(within: limit) { try await wait(on: key) { $0?.version != version } }
    } catch {
      if let error = error as? StoreError { throw error }
    }
  }

  fileprivate func wait(on key: String, until isDone: (StoredValue<[UInt8]>?) -> Bool) async throws(StoreError) {
    var position: StoreChangeCursor?
    repeat {
      guard let page = try await nextPage(of: key, after: position) else { return }
      position = page.position
    } while try await !isDone(get(key))
  }

  /// Waits for changes after `position`, where the previous page of changes ended. Returns a page with the changed
  /// entries whose keys begin with a prefix. Without a position, returns the present entries at once. Nil when the task
  /// is cancelled.
  private func nextPage(of prefix: String, after position: StoreChangeCursor?) async throws(StoreError)
    -> StoreChangePage?
  {
    var patient = self
    // The timeout is longer than the 20 seconds after which an owner answers, even when nothing has changed.
    patient.timeout = .seconds(30)
    let (results, result) = AsyncStream.makeStream(of: Result<StoreOutcome, StoreError>.self)
    runtime.task { [patient] in
      do throws(StoreError) {
        result.yield(.success(try await patient.call(.list(after: position, waits: position != nil), on: prefix)))
      } catch { result.yield(.failure(error)) }
      result.finish()
    }
    guard let outcome = try await results.first(where: { _ in true })?.get() else { return nil }
    guard case .listed(let page) = outcome else { throw StoreError(.noOwner, key: prefix) }
    return page
  }
}
