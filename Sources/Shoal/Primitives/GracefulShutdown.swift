import ServiceLifecycle

/// Runs `body`, and cancels it when the service whose task calls this shuts down gracefully.
///
/// Unlike `cancelWhenGracefulShutdown` of swift-service-lifecycle, this starts no unstructured task, which would leave
/// the executor of a `TestCluster`.
package func untilGracefulShutdown<Value: Sendable>(_ body: @escaping @Sendable () async -> Value) async -> Value {
  await withTaskGroup(of: Value?.self) { group in
    group.addTask { await body() }
    group.addTask {
      let (shutdown, signal) = AsyncStream.makeStream(of: Never.self)
      await withGracefulShutdownHandler {
        for await _ in shutdown {}
      } onGracefulShutdown: {
        signal.finish()
      }
      return nil
    }
    for await result in group {
      group.cancelAll()
      if let result { return result }
    }
    preconditionFailure("the task that runs the body always returns a value")
  }
}

extension AsyncStream where Element: Sendable {
  /// This stream, which also ends when the service whose task reads it shuts down gracefully.
  package var endingAtGracefulShutdown: AsyncStream<Element> {
    AsyncStream {
      await untilGracefulShutdown {
        var elements = self.makeAsyncIterator()
        return await elements.next()
      }
    }
  }

  /// This stream, ended through its source at a graceful shutdown. That needs no child task for each element.
  func endingAtGracefulShutdown(by source: Continuation) -> AsyncStream<Element> {
    AsyncStream {
      await withGracefulShutdownHandler {
        var elements = self.makeAsyncIterator()
        return await elements.next()
      } onGracefulShutdown: {
        source.finish()
      }
    } onCancel: {
      source.finish()
    }
  }
}
