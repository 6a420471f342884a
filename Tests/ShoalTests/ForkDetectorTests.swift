#if canImport(Glibc)
import Glibc
import Shoal
import Testing

@Suite("Forks of a process")
struct ForkDetectorTests {
  @Test("a forked process has another number than its parent, which keeps its own")
  func forked() {
    let before = ForkDetector.number
    let child = fork()
    if child == 0 { _exit(ForkDetector.number == before ? 1 : 0) }
    var status: CInt = -1
    #expect(unsafe waitpid(child, &status, 0) == child)
    #expect(status == 0)
    #expect(ForkDetector.number == before)
  }
}
#endif
