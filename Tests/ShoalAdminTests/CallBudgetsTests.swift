import MeshTestSupport
import ShoalAdmin
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct CallBudgetsTests {
  private typealias Place = ConcurrencyLimiter.Place

  /// Limits with one place for ordinary calls, and a queue for four.
  private func narrow(queueTime: Duration = .seconds(600)) -> APIConcurrencyLimits {
    APIConcurrencyLimits(ordinary: 1, connections: 16, queueTime: queueTime, logger: LogLines().logger)
  }

  /// Begins a call, and returns when it is queued. The task returns whether the call was admitted.
  private func queue(
    in budgets: APIConcurrencyLimits, bytes: Int = 0, isWanted: Bool = true,
    then body: @escaping @Sendable () -> Void = {}
  ) async -> Task<Bool, Never> {
    let before = budgets.queuedCount
    let task = Task {
      guard let place = try? await budgets.admit(.setEntry, bytes: bytes, isWanted: { isWanted }) else { return false }
      withExtendedLifetime(place, body)
      return true
    }
    while budgets.queuedCount == before { await Task.yield() }
    return task
  }

  @Test("waits that have used up their budgets leave room for all other calls, and give their places back")
  func budgets() async throws {
    let budgets = APIConcurrencyLimits(ordinary: 2, connections: 16, logger: LogLines().logger)
    var places: [Place?] = []
    for place in 0..<10 { places.append(try await budgets.admit(place < 8 ? .acquireLock : .awaitChange, bytes: 0)) }
    var refused: [ClientOperation] = []
    for operation in ClientOperation.allCases {
      do { _ = try await budgets.admit(operation, bytes: 0) } catch { refused.append(operation) }
    }
    #expect(refused == [.watchPool, .ask, .acquireLock, .takeJob, .fetchBatch, .awaitChange])
    places.removeFirst()
    #expect(try await budgets.admit(.takeJob, bytes: 0) != nil)
    withExtendedLifetime(places) {}
  }

  @Test("a burst is served in order, a full queue refuses, and renewals and operators pass it")
  func burst() async throws {
    let (budgets, order) = (narrow(), Shared<[Int]>([]))
    var places = [try await budgets.admit(.getEntry, bytes: 0)]
    var calls: [Task<Bool, Never>] = []
    for number in 0..<4 { calls.append(await queue(in: budgets) { order.change { $0.append(number) } }) }
    await #expect(throws: AdminFailure.self) { try await budgets.admit(.getEntry, bytes: 0) }
    for operation: ClientOperation in [.renewLock, .releaseLock, .finishJob, .inspect, .maintain, .administer] {
      #expect(try await budgets.admit(operation, bytes: 0) == nil)
    }
    places.removeAll()
    for call in calls { #expect(await call.value) }
    #expect(order.value == [0, 1, 2, 3])
  }

  @Test("four operators read the stores ahead of the queue, and their places do not go to queued calls")
  func operators() async throws {
    let budgets = narrow()
    var places = [try await budgets.admit(.getEntry, bytes: 0)]
    var calls: [Task<Bool, Never>] = []
    for _ in 0..<4 { calls.append(await queue(in: budgets)) }
    for _ in 0..<4 { places.append(try await budgets.admit(.surveyStores, bytes: 0)) }
    await #expect(throws: AdminFailure.self) { try await budgets.admit(.surveyStores, bytes: 0) }
    places.removeLast(4)
    #expect(budgets.queuedCount == 4)
    places.removeAll()
    for call in calls { #expect(await call.value) }
  }

  @Test("the queue holds 64 MiB, and calls that are cancelled or no longer wanted give their room and place back")
  func bytes() async throws {
    let budgets = narrow()
    var places = [try await budgets.admit(.getEntry, bytes: 0)]
    let large = await queue(in: budgets, bytes: 64 << 20)
    await #expect(throws: AdminFailure.self) { try await budgets.admit(.setEntry, bytes: 1) }
    large.cancel()
    #expect(await large.value == false)
    let (gone, last) = (await queue(in: budgets, bytes: 64 << 20, isWanted: false), await queue(in: budgets))
    places.removeAll()
    #expect(await [gone.value, last.value] == [false, true])
    #expect(try await budgets.admit(.getEntry, bytes: .max) != nil)
  }

  @Test("with few open files, the queue leaves connections for renewals and operators")
  func reserve() async throws {
    let budgets = APIConcurrencyLimits(
      ordinary: 64, connections: 256, queueTime: .seconds(600), logger: LogLines().logger)
    var places: [Place?] = []
    for _ in 0..<64 { places.append(try await budgets.admit(.getEntry, bytes: 0)) }
    for _ in 0..<16 { _ = await queue(in: budgets) }
    await #expect(throws: AdminFailure.self) { try await budgets.admit(.getEntry, bytes: 0) }
    withExtendedLifetime(places) {}
  }

  @Test("a call is refused when its time in the queue is over")
  func time() async throws {
    let budgets = narrow(queueTime: .milliseconds(1))
    let place = try await budgets.admit(.getEntry, bytes: 0)
    for _ in 0..<2 { await #expect(throws: AdminFailure.self) { try await budgets.admit(.setEntry, bytes: 0) } }
    #expect(budgets.queuedCount == 0)
    withExtendedLifetime(place) {}
  }

  @Test("uploads leave a quarter of the places to other calls, which pass them in the queue")
  func uploads() async throws {
    let budgets = APIConcurrencyLimits(
      ordinary: 4, connections: 64, queueTime: .seconds(600), logger: LogLines().logger)
    var uploads: [Place?] = []
    for _ in 0..<3 { uploads.append(try await budgets.admit(.setEntry, bytes: 0, isArriving: true)) }
    let upload = Task { try await budgets.admit(.setEntry, bytes: 0, isArriving: true) != nil }
    while budgets.queuedCount == 0 { await Task.yield() }
    var calls = [try await budgets.admit(.getEntry, bytes: 0)]
    let queued = await queue(in: budgets)
    calls.removeAll()
    #expect(await queued.value && budgets.queuedCount == 1)
    uploads.removeLast()
    #expect(try await upload.value)
    withExtendedLifetime(uploads) {}
  }
}
