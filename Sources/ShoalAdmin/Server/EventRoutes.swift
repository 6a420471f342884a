#if Tools
import HTTPTypes
import Hummingbird
import NIOCore

/// Routes for the events of the cluster, and for the page that shows them.
struct EventRoutes: Sendable {
  let feed: EventFeed

  func add(to router: Router<BasicRequestContext>) {
    router.get("/") { _, _ in
      Response(
        status: .ok,
        headers: [
          .contentType: "text/html; charset=utf-8", .cacheControl: "no-store",
          .contentSecurityPolicy:
            "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; connect-src 'self'; frame-ancestors 'none'",
        ], body: ResponseBody(byteBuffer: ByteBuffer(string: MonitorPage.html)))
    }
    router.get("v1/history") { request, _ in
      let text = try QueryParameters(of: request, texts: ["after"]).text("after")
      guard let time = text.map({ UInt64($0) }) ?? 0 else {
        throw AdminFailure(
          .invalid, "after is \((text ?? "").debugDescription), but must be milliseconds since 1970.")
      }
      return try AdminRoutes.answer(feed.history(after: time))
    }
    router.get("v1/events") { request, _ in
      let events = try feed.open(pageSize: try QueryParameters(of: request, texts: ["pageSize"]).count("pageSize"))
      return AdminRoutes.events {
        var events = events.makeAsyncIterator()
        return try await events.next().map(AdminRoutes.event)
      }
    }
  }
}
#endif
