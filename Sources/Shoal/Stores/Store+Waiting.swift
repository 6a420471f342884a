import ShoalStore

extension Store {
  /// Waits until there is no entry under a key, because it was removed or has expired. Returns at once if there is
  /// none, and when the task is cancelled.
  ///
  /// The owner reports changes, so that waiting costs one call in 20 seconds, and two for each change.
  ///
  /// - Throws: `StoreError` when the key's owner cannot be reached.
  public func waitUntilAbsent(_ key: String) async throws(StoreError) {
    var position: StorePosition?
    repeat {
      guard let page = try await bytes.nextPage(of: key, after: position) else { return }
      position = page.position
    } while try await bytes.get(key) != nil
  }
}

extension ByteStore {
  /// Waits for changes after `position`, where the previous page of changes ended. Returns a page with the changed
  /// entries whose keys begin with a prefix. Without a position, returns the present entries at once. Nil when the task
  /// is cancelled.
  fileprivate func nextPage(of prefix: String, after position: StorePosition?) async throws(StoreError) -> StorePage? {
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
