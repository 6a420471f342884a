package import ShoalCore

/// Watches the driver of one member, on the event loop. For tools that measure many members in one process.
///
/// Without an observer, a driver pays one comparison for each step and each datagram.
package protocol DriverObserver: AnyObject, Sendable {
  /// Called after each run of the engine, with the published events (mostly none) and the engine's state.
  func stepped(_ events: [EngineEvent], _ engine: borrowing Engine)
  /// Called before a datagram is encrypted and sent.
  func sends(datagram: RawSpan)
  /// Called before a frame is encrypted and written to a stream.
  func sends(frame: RawSpan)
}
