import Foundation
import ShoalBench
import Testing

@Suite struct MicroTests {
  @Test("valgrind's count is found among what it says")
  func collected() {
    let text = """
      ==77== Callgrind, a call-graph generating cache profiler
      ==77== Events    : Ir
      ==77== Collected : 123456789
      ==77== I   refs:      123,456,789
      """
    #expect(InstructionCounter.collected(in: text) == 123_456_789)
    #expect(InstructionCounter.collected(in: "valgrind: no such program") == nil)
  }

  @Test("a profile counts each instruction once, in the layer of its function")
  func profile() {
    let text = """
      events: Ir sysCount sysTime
      ob=/bin/program
      fn=$s9ShoalCore9MessengerV4send5Shoal
      0 70
      cob=/lib/libc.so.6
      cfn=write
      calls=2 0
      0 30 2 1
      0 5
      fn=malloc
      0 1000
      ob=/lib/libc.so.6
      fn=write
      26 30 2 1
      """
    let profile = CallgrindProfile(text, program: "/bin/program")
    #expect(profile.instructions == [.core: 75, .library: 30] && profile.systemCalls == 2)
  }

  @Test("every operation does what it is measured for, each time", arguments: MicroOperation.all.map(\.name))
  func operations(name: String) throws {
    let operation = try #require(try MicroOperation.all.first { $0.name == name }?.make())
    operation.prepare(50)
    let before = operation.successes()
    for step in 0..<50 { operation.step(step) }
    #expect(operation.successes() - before == 50)
    #expect(operation.name == name)
  }
}
