#if Tools
import Foundation
import ShoalRecipes

/// `GET /v1/topics/{topic}`: what a durable topic holds, and how far its consumers are.
struct TopicReport: Encodable {
  struct Retention: Encodable {
    let count: Int?
    let bytes: Int
    /// In seconds.
    let age: Double?
  }

  let firstOffset: UInt64
  let nextOffset: UInt64
  let bytes: Int
  let retention: Retention
  let consumers: [String: UInt64]

  init(_ status: TopicStatus) {
    (firstOffset, nextOffset) = (status.offsets.lowerBound, status.offsets.upperBound)
    (bytes, consumers) = (status.bytes, status.consumers)
    retention = Retention(
      count: status.retention.count, bytes: status.retention.bytes, age: status.retention.age.map { $0 / .seconds(1) })
  }
}

/// A publication of a durable topic.
struct PublicationReport: Encodable {
  let offset: UInt64
  /// In milliseconds since 1970.
  let time: UInt64
  /// The payload, if it is UTF-8.
  let text: String?
  /// The payload, if it is not UTF-8.
  let base64: String?

  init(_ publication: DurablePublication<[UInt8]>) {
    (offset, time) = (publication.offset, UInt64((publication.timeSince1970 / .milliseconds(1)).rounded()))
    text = String(validating: publication.bytes, as: UTF8.self)
    base64 = text == nil ? Data(publication.bytes).base64EncodedString() : nil
  }
}

/// `POST /v1/topics/{topic}/consumers/{consumer}/fetch`: publications that the client has until its lease ends.
struct TopicFetchResponse: Encodable {
  struct Missed: Encodable {
    let first: UInt64
    let last: UInt64
  }

  let publications: [PublicationReport]
  let missed: Missed?
  let reset: Bool
  let token: String

  init(_ batch: TopicBatch<[UInt8]>) {
    (publications, reset, token) = (batch.publications.map(PublicationReport.init), batch.isReset, batch.token)
    missed = batch.missed.last.map { Missed(first: batch.missed.lowerBound, last: $0) }
  }
}
#endif
