import ShoalStore

extension Store {
  /// Runs an update on an entry at the owner of its key. If the owner has no handler for the update, this member
  /// applies it with a compare-and-set, and retries if the entry has changed meanwhile. That fallback can extend the
  /// entry's TTL by about a millisecond, and by a round trip more if the update sets `timeLeft`.
  ///
  /// - Returns: the update's answer.
  /// - Throws: as `set` does; `.notUnderstood` when the value cannot be read, or would become too long;
  ///   `.conditionFailed` when this member has to apply the update, but other members have changed the entry each time
  ///   until the timeout. With these two codes, the entry is unchanged.
  public func update<Update: EntryUpdate>(
    _ key: String, _ update: Update
  ) async throws(StoreError) -> Update.Answer where Update.Value == Value {
    let operation = StoreOperation.update(try encode(update, for: key))
    let end = bytes.clock.now + bytes.timeout
    var (pause, longest) = (Duration.milliseconds(1), Duration.zero)
    repeat {
      let begun = bytes.clock.now
      do throws(StoreError) {
        let outcome = try await bytes(until: end).call(operation, on: key)
        return try answer(of: Update.self, on: key, from: outcome)
      } catch {
        guard error.code == .notUnderstood else { throw error }
      }
      if let answer = try await carryOut(update, on: key, until: end) { return answer }
      longest = max(longest, bytes.clock.now - begun)
      try? await bytes.clock.sleep(for: min(pause * bytes.runtime.random(in: 0...1), end - bytes.clock.now))
      pause = min(pause * 2, .milliseconds(100))
    } while bytes.clock.now + longest * 3 < end
    throw StoreError(.conditionFailed, "the update of \(key) kept conflicting with concurrent writes; try again")
  }

  private func encode<Update: EntryUpdate>(_ update: Update, for key: String) throws(StoreError) -> StoreReadModifyWrite
  {
    let argument: [UInt8]
    do { argument = try serializer.encode(update) } catch {
      throw StoreError(.notCodable, "the update of \(key) cannot be encoded: \(error)")
    }
    // 4,096 bytes of the message are left for the key and the update's name.
    let limit = bytes.driver.messageLimit - 4_096
    guard argument.count <= limit else {
      throw StoreError(
        .invalidInput,
        "the update of \(key) has \(argument.count) bytes, but the limit is \(limit) (messaging.messageLimit)")
    }
    return StoreReadModifyWrite(
      name: MessageTypeName.of(Update.self), argument: argument, isAnsweredByMajority: bytes.confirmation == .majority)
  }

  private func answer<Update: EntryUpdate>(
    of type: Update.Type, on key: String, from outcome: StoreOutcome
  ) throws(StoreError) -> Update.Answer {
    guard case .replied(let reply) = outcome else {
      throw StoreError(.unknown, "the update of \(key) was applied, but its result was lost")
    }
    do { return try serializer.decode(Update.Answer.self, from: reply) } catch {
      throw StoreError(
        .unknown,
        "the update of \(key) was applied, but its result cannot be decoded as \(Update.Answer.self): \(error)")
    }
  }

  /// Carries out an update at this member, because the owner of the entry could not.
  ///
  /// - Returns: the update's answer; nil when the entry was changed meanwhile.
  private func carryOut<Update: EntryUpdate>(
    _ update: Update, on key: String, until end: MeshClock.Instant
  ) async throws(StoreError) -> Update.Answer? where Update.Value == Value {
    let begun = bytes.clock.now
    guard case .found(let entry) = try await bytes(until: end).call(bytes.read, on: key) else { return nil }
    let former = UndecodedStoreEntry(value: entry?.value, timeLeft: entry?.end)
    var next = former
    let answer: Update.Answer
    do { answer = try update.apply(to: &next, by: serializer) } catch {
      throw StoreError(.notUnderstood, "the update of \(key) cannot be applied: \(error)")
    }
    if let count = next.value?.count, count > ByteStore.valueLimit {
      throw StoreError(
        .notUnderstood,
        "the update would make the value of \(key) \(count) bytes long, but the limit is \(ByteStore.valueLimit)")
    }
    guard next != former else { return answer }
    let life = next.timeLeft.map { timeLeft -> Duration in
      guard former.timeLeft != nil else { return timeLeft }
      // The owner counts the TTL from the write, about one round trip after the read. That time is only an estimate, so
      // a TTL that the update has set keeps its full length, and cannot end early.
      let rest = timeLeft == former.timeLeft ? max(.zero, timeLeft - (bytes.clock.now - begun)) : timeLeft
      // Messages carry whole milliseconds. Random rounding keeps the sum right when many updates add less than that.
      let (seconds, attoseconds) = (rest + .nanoseconds(999_999) * bytes.runtime.random(in: 0...1)).components
      return .seconds(seconds) + .milliseconds(attoseconds / 1_000_000_000_000_000)
    }
    // Updates wait for other replicas also where `set` does not.
    let confirmation = bytes.confirmation == .majority ? bytes.confirmation.traits : []
    let operation = StoreOperation.set(
      next.value, life: life, traits: (entry?.traits ?? []).union(confirmation),
      condition: entry.map { .hasVersion($0.version) } ?? .isAbsent)
    do throws(StoreError) { _ = try await bytes(until: end).call(operation, on: key) } catch {
      guard error.code == .conditionFailed else { throw error }
      return nil
    }
    return answer
  }

  /// The entries as bytes, with a timeout that ends at an instant.
  func bytes(until end: MeshClock.Instant) -> ByteStore {
    var limited = bytes
    limited.timeout = max(.zero, end - bytes.clock.now)
    return limited
  }
}
