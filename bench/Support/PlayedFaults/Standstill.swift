import NIOCore

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// The kind of simulated pause, for a member that shares its event loop with others.
package enum StandstillKind: Sendable {
  /// The member behaves like a process that SIGSTOP has stopped: the kernel still receives datagrams and accepts
  /// connections, but the process answers none.
  case process
  /// The member behaves like a machine that is switched off or frozen: it receives nothing, and neither accepts nor
  /// refuses connections.
  case machine
}

/// The simulated pause of one member, with the work that has to be done or undone when it ends.
final class Standstill {
  let kind: StandstillKind
  /// Events and writes that were due during the pause. They happen afterwards.
  private(set) var held: [() -> Void] = []
  /// Connections from this process that fill the accept queue, so that the kernel drops others.
  private var fillers: [CInt] = []

  private static let fillerLimit = 16

  init(kind: StandstillKind) { self.kind = kind }

  func hold(_ work: @escaping () -> Void) { held.append(work) }

  /// Makes the kernel drop connection attempts, by shortening the accept queue as far as possible and filling it.
  func fillAcceptQueue(of server: any Channel) {
    guard let address = server.localAddress else { return }
    Self.withDescriptor(of: server) { listen($0, 0) }
    while fillers.count < Self.fillerLimit {
      #if canImport(Glibc)
      let filler = socket(address.protocol == .inet6 ? AF_INET6 : AF_INET, CInt(SOCK_STREAM.rawValue), 0)
      #else
      let filler = socket(address.protocol == .inet6 ? AF_INET6 : AF_INET, SOCK_STREAM, 0)
      #endif
      guard filler >= 0 else { return }
      _ = fcntl(filler, F_SETFL, O_NONBLOCK)
      let isConnected = unsafe address.withSockAddr { pointer, size in
        unsafe connect(filler, pointer, socklen_t(size)) == 0
      }
      // On loopback, a connection that does not succeed at once shows that the server's accept queue is full, as
      // intended.
      guard isConnected else {
        close(filler)
        return
      }
      fillers.append(filler)
    }
  }

  /// Ends what `fillAcceptQueue` began: restores the length of the accept queue, and closes the connections that
  /// filled it.
  func emptyAcceptQueue(of server: any Channel, backlog: CInt) {
    release()
    Self.withDescriptor(of: server) { listen($0, backlog) }
  }

  /// Drops the datagrams that the kernel received during the pause, because the kernel of a paused machine would
  /// receive none.
  func discardDatagrams(of channel: any Channel) {
    Self.withDescriptor(of: channel) { descriptor in
      var byte: UInt8 = 0
      while unsafe recv(descriptor, &byte, 1, CInt(MSG_DONTWAIT)) >= 0 {}
      return 0
    }
  }

  func release() {
    for filler in fillers { close(filler) }
    fillers.removeAll()
  }

  private static func withDescriptor(of channel: any Channel, _ body: (NIOBSDSocket.Handle) -> CInt) {
    _ = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
      body($0)
    }
  }
}
