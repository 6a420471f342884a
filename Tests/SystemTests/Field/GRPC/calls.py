"""What programs in Python get from agents over gRPC. GRPCFieldTests.swift starts the agents a and b, and this file."""
import os
import queue
import threading
import unittest

import grpc
from google.protobuf import descriptor_pool
from grpc_health.v1 import health_pb2, health_pb2_grpc
from grpc_reflection.v1alpha import reflection_pb2, reflection_pb2_grpc
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase
from shoal.v1 import shoal_pb2 as pb
from shoal.v1.shoal_pb2_grpc import ShoalStub

TOKEN = [("authorization", "Bearer " + os.environ["SHOAL_TEST_TOKEN"])]
READER = [("authorization", "Bearer " + os.environ["SHOAL_TEST_READER"])]
LARGE = [("grpc.max_receive_message_length", -1)]
a = ShoalStub(grpc.insecure_channel(os.environ["SHOAL_TEST_A"], LARGE))
b = ShoalStub(grpc.insecure_channel(os.environ["SHOAL_TEST_B"], LARGE))
PLAIN = ShoalStub(grpc.insecure_channel(os.environ["SHOAL_TEST_A"]))


def shape(file):
    """The calls and fields of a .proto file."""
    calls = [method.full_name for service in file.services_by_name.values() for method in service.methods]
    return calls, [(field.full_name, field.number) for message in file.message_types_by_name.values() for field in message.fields]


def until(condition):
    """Repeats a call until its result is true."""
    while not (result := condition()):
        pass
    return result


def setUpModule():
    """Waits until both agents know each other, and have a coordinator that places keys."""
    def is_ready(stub):
        members = stub.ListMembers(pb.ListMembersRequest())
        return members.coordinator and len(members.members) == 2

    until(lambda: is_ready(a) and is_ready(b))
    until(lambda: len(a.FindKey(pb.FindKeyRequest(key="user:7")).holders) == 2)


class Calls(unittest.TestCase):
    def fails(self, code, call, request, token=TOKEN, **options):
        with self.assertRaises(grpc.RpcError) as caught:
            result = call(request, metadata=token, **options)
            if hasattr(result, "__next__"):
                next(result)
        self.assertEqual(caught.exception.code(), code, caught.exception.details())
        return caught.exception

    def test_limited_token(self):
        """A token for one store opens that store, and nothing else."""
        token = [("authorization", READER[0][1] + "-of-mine")]
        a.SetEntry(pb.SetEntryRequest(store="mine", key="k", value=b"1"), metadata=token)
        a.FindKey(pb.FindKeyRequest(key="k"), metadata=token)
        reflection = reflection_pb2_grpc.ServerReflectionStub(grpc.insecure_channel(os.environ["SHOAL_TEST_A"]))
        listing = iter([reflection_pb2.ServerReflectionRequest(list_services="")])
        self.assertTrue(next(reflection.ServerReflectionInfo(listing, metadata=token)).list_services_response.service)
        for call, request in [
                (a.GetEntry, pb.GetEntryRequest(store="mine2", key="k")),
                (a.SetEntry, pb.SetEntryRequest(store="mine2", key="k")),
                (a.RemoveEntry, pb.RemoveEntryRequest(store="mine2", key="k")),
                (a.ListEntries, pb.ListEntriesRequest(store="mine2")),
                (a.WatchEntries, pb.WatchEntriesRequest(store="mine2")),
                (a.AcquireLock, pb.AcquireLockRequest(name="mine"))]:
            self.fails(grpc.StatusCode.PERMISSION_DENIED, call, request, token)

    def test_members(self):
        """Members are listed, and events begin with them."""
        answer = a.ListMembers(pb.ListMembersRequest())
        self.assertIn(answer.agent, [member.id for member in answer.members])
        self.assertEqual([member.name for member in answer.members], ["a", "b"])
        self.assertTrue(all(member.available and member.status == pb.MEMBER_STATUS_ALIVE for member in answer.members))
        self.assertEqual({member.tags["role"] for member in answer.members}, {"test"})
        events = a.WatchEvents(pb.WatchEventsRequest())
        self.assertEqual([member.name for member in next(events).members], ["a", "b"])
        events.cancel()

    def test_member_filters(self):
        """Members are filtered by tag, status and availability."""
        def names(**filters):
            return [member.name for member in a.ListMembers(pb.ListMembersRequest(**filters)).members]

        self.assertEqual(names(tags={"role": "test"}, statuses=[pb.MEMBER_STATUS_ALIVE], available=True), ["a", "b"])
        self.assertEqual(names(trusted=True, page_size=5, available=True).count("b"), 1)
        self.assertFalse(a.ListMembers(pb.ListMembersRequest()).doubtful)
        for filters in {"tags": {"role": "web"}}, {"statuses": [pb.MEMBER_STATUS_DEAD]}, {"available": False}:
            self.assertEqual(names(**filters), [])
            self.assertEqual(names(**filters, page_size=1), [])
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.ListMembers, pb.ListMembersRequest(statuses=[9]))

    def test_pool(self):
        """Both agents rank a key's owners alike, and a watch begins with the present pool."""
        request = pb.PoolRequest(tags={"role": "test"}, key="user:7")
        pool = a.GetPool(request)
        self.assertEqual([member.name for member in pool.members], ["a", "b"])
        self.assertFalse(pool.held or pool.doubtful)
        watch = b.WatchPool(request)
        self.assertEqual([member.id for member in next(watch).owners], [member.id for member in pool.owners])
        watch.cancel()
        self.assertEqual(len(pool.owners), 2)
        self.assertFalse(a.GetPool(pb.PoolRequest(tags={"role": "test"})).owners)
        self.assertFalse(a.GetPool(pb.PoolRequest(tags={"role": "web"})).members)

    def test_member_pages(self):
        """Members and the first events come in pages."""
        first = a.ListMembers(pb.ListMembersRequest(page_size=1))
        second = a.ListMembers(pb.ListMembersRequest(page_size=1, page_token=first.next_page_token))
        self.assertEqual(sorted(member.name for member in [*first.members, *second.members]), ["a", "b"])
        self.assertEqual(second.next_page_token, "")
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.ListMembers, pb.ListMembersRequest(page_token="next"))
        events = a.WatchEvents(pb.WatchEventsRequest(page_size=1))
        pages = [next(events), next(events)]
        self.assertEqual([(page.members[0].name, page.more) for page in pages], [("a", True), ("b", False)])
        events.cancel()

    def test_tokens(self):
        """A call without a token is refused, and so are a wrong one and one of too low a role."""
        request = pb.GetEntryRequest(store="s", key="k")
        for token in [], [("authorization", "Bearer " + "0" * 64)]:
            self.fails(grpc.StatusCode.UNAUTHENTICATED, a.GetEntry, request, token)
        error = self.fails(grpc.StatusCode.PERMISSION_DENIED, a.GetEntry, request, READER)
        self.assertIn("role operate", error.details())
        self.assertTrue(a.ListMembers(pb.ListMembersRequest(), metadata=READER).members)

    def test_entries(self):
        """An entry is set under conditions, read at another agent, listed and removed."""
        place = {"store": "carts", "key": "user:7"}
        self.assertFalse(a.GetEntry(pb.GetEntryRequest(**place), metadata=TOKEN).HasField("entry"))
        first = a.SetEntry(pb.SetEntryRequest(**place, value=b"\xff", ttl_seconds=600, if_absent=True), metadata=TOKEN)
        entry = b.GetEntry(pb.GetEntryRequest(**place), metadata=TOKEN).entry
        self.assertEqual((entry.value, entry.version), (b"\xff", first.version))
        self.assertTrue(500 < entry.seconds_left <= 600)
        error = self.fails(grpc.StatusCode.ABORTED, a.SetEntry, pb.SetEntryRequest(**place, if_absent=True))
        self.assertIn(("shoal-may-be-applied", "false"), error.trailing_metadata())
        second = b.SetEntry(pb.SetEntryRequest(**place, value=b"2", if_version=first.version), metadata=TOKEN)
        listed = a.ListEntries(pb.ListEntriesRequest(store="carts", under="user:"), metadata=TOKEN).entries
        self.assertEqual([(one.key, one.version, one.bytes) for one in listed], [("user:7", second.version, 1)])
        self.assertFalse(listed[0].HasField("seconds_left"))
        self.fails(grpc.StatusCode.ABORTED, a.RemoveEntry, pb.RemoveEntryRequest(**place, if_version=first.version))
        a.RemoveEntry(pb.RemoveEntryRequest(**place, if_version=second.version), metadata=TOKEN)
        self.assertFalse(a.GetEntry(pb.GetEntryRequest(**place), metadata=TOKEN).HasField("entry"))
        for wrong in {"store": "a/b"}, {"store": "a", "ttl_seconds": -1}, {"store": "a", "value": bytes((1 << 20) + 1)}:
            self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.SetEntry, pb.SetEntryRequest(**wrong))
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.SetEntry, pb.SetEntryRequest(**place, confirmation=9))

    def test_pages(self):
        """A client with default settings lists a store whose keys take more than 4 MiB, with and without a page size."""
        keys = sorted("k" * 500 + str(number) for number in range(8500))
        for start in range(0, len(keys), 100):
            calls = [a.SetEntry.future(pb.SetEntryRequest(store="long", key=key), metadata=TOKEN) for key in keys[start:start + 100]]
            for call in calls:
                call.result()
        for size, count in (0, 2), (3000, 3):
            pages = [PLAIN.ListEntries(pb.ListEntriesRequest(store="long", page_size=size), metadata=TOKEN)]
            while token := pages[-1].next_page_token:
                pages.append(b.ListEntries(pb.ListEntriesRequest(store="long", page_size=size, page_token=token), metadata=TOKEN))
            listed = [entry.key for page in pages for entry in page.entries]
            self.assertEqual((len(pages), sorted(listed) if size else listed), (count, keys))
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.ListEntries, pb.ListEntriesRequest(store="long", page_token="?"))

    def test_sizes(self):
        """What is too long is refused with a sentence, and the longest publication reaches a client with default settings."""
        for size in 4 << 20, (4 << 20) - 1000:
            request = pb.PublishRequest(topic="long", payload=bytes(size))
            self.assertIn("bytes, but the limit is", self.fails(grpc.StatusCode.RESOURCE_EXHAUSTED, b.Publish, request).details())
        publications = PLAIN.Subscribe(pb.SubscribeRequest(topics=["t" * 255]), metadata=TOKEN)
        publications.initial_metadata()
        b.Publish(pb.PublishRequest(topic="t" * 255, payload=bytes((4 << 20) - 1024)), metadata=TOKEN)
        self.assertEqual(len(next(publications).payload), (4 << 20) - 1024)
        publications.cancel()
        error = self.fails(grpc.StatusCode.NOT_FOUND, a.Send, pb.SendRequest(member="é" * 100000))
        self.assertIn("knows no live member", error.details())

    def test_targets(self):
        """A target with several loopback addresses is accepted, unless it also names another machine."""
        both = ShoalStub(grpc.insecure_channel(f"ipv4:{os.environ['SHOAL_TEST_A']},{os.environ['SHOAL_TEST_B']}"))
        self.assertEqual(len(both.ListMembers(pb.ListMembersRequest()).members), 2)
        other = grpc.insecure_channel(os.environ["SHOAL_TEST_A"], [("grpc.default_authority", "127.0.0.1:1,example.com")])
        self.fails(grpc.StatusCode.PERMISSION_DENIED, ShoalStub(other).ListMembers, pb.ListMembersRequest())

    def test_health(self):
        """gRPC's own clients read the health without a token, and the contract by reflection."""
        channel = grpc.insecure_channel(os.environ["SHOAL_TEST_A"])
        health, serving = health_pb2_grpc.HealthStub(channel), health_pb2.HealthCheckResponse.SERVING
        for service in "", "shoal.v1.Shoal", "live":
            self.assertEqual(health.Check(health_pb2.HealthCheckRequest(service=service)).status, serving)
        self.fails(grpc.StatusCode.NOT_FOUND, health.Check, health_pb2.HealthCheckRequest(service="other"), [])
        watch = health.Watch(health_pb2.HealthCheckRequest())
        self.assertEqual(next(watch).status, serving)
        watch.cancel()
        database = ProtoReflectionDescriptorDatabase(channel)
        self.assertIn("shoal.v1.Shoal", database.get_services())
        contract = descriptor_pool.DescriptorPool(database).FindServiceByName("shoal.v1.Shoal").file
        self.assertEqual(shape(contract), shape(pb.DESCRIPTOR), "run Sources/ShoalGRPC/generate")
        self.assertRaises(KeyError, database.FindFileContainingSymbol, "shoal.v1.Nothing")

    def test_watch(self):
        """A watch tells what is there, then that this was all, and then each change."""
        def set_entry(value):
            a.SetEntry(pb.SetEntryRequest(store="prices", key="tea", value=value), metadata=TOKEN)

        set_entry(b"1")
        changes = b.WatchEntries(pb.WatchEntriesRequest(store="prices"), metadata=TOKEN)
        self.assertEqual(next(changes).set.value, b"1")
        self.assertTrue(next(changes).complete)
        set_entry(b"2")
        self.assertEqual(next(changes).set.value, b"2")
        a.RemoveEntry(pb.RemoveEntryRequest(store="prices", key="tea"), metadata=TOKEN)
        self.assertEqual(next(changes).removed, "tea")
        changes.cancel()

    def test_placement(self):
        """Both agents name the same owner of a key, with the address of its service."""
        found = [stub.FindKey(pb.FindKeyRequest(key="user:7")) for stub in (a, b)]
        self.assertEqual(found[0].holders[0], found[1].holders[0])
        self.assertEqual(found[0].holders[0].service, found[0].holders[0].name + ":80")
        self.assertEqual((len(found[0].hash), found[0].hash), (16, found[1].hash))

    def test_locks(self):
        """A lock has one holder at a time, and each holder a higher token. A deadline ends the wait for good."""
        lock = a.AcquireLock(pb.AcquireLockRequest(name="night", lease_seconds=600), metadata=TOKEN)
        self.assertTrue(0 < lock.seconds_left <= 600)
        self.fails(grpc.StatusCode.ABORTED, b.AcquireLock, pb.AcquireLockRequest(name="night"))
        waiting = pb.AcquireLockRequest(name="night", lease_seconds=600, wait_seconds=60)
        self.fails(grpc.StatusCode.DEADLINE_EXCEEDED, b.AcquireLock, waiting, timeout=0.5)
        renewed = b.RenewLock(pb.RenewLockRequest(name="night", token=lock.token), metadata=TOKEN)
        self.assertEqual(renewed.token, lock.token)
        next_one = b.AcquireLock.future(waiting, metadata=TOKEN)
        b.ReleaseLock(pb.ReleaseLockRequest(name="night", token=lock.token), metadata=TOKEN)
        self.assertGreater(next_one.result().token, lock.token)
        lost = pb.ReleaseLockRequest(name="night", token=lock.token)
        self.fails(grpc.StatusCode.FAILED_PRECONDITION, a.ReleaseLock, lost)
        wrong = pb.AcquireLockRequest(name="night", lease_seconds=0.5)
        self.assertIn("lease_seconds", self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.AcquireLock, wrong).details())

    def test_limits(self):
        """A limit allows its number of uses in the whole cluster, each key by itself."""
        def allows(stub, key):
            request = pb.TakeLimitRequest(name="mail", key=key, limit=2, per_seconds=100000)
            return stub.TakeLimit(request, metadata=TOKEN).allowed

        self.assertEqual([allows(a, "x"), allows(b, "x"), allows(a, "x"), allows(a, "y")], [True, True, False, True])
        window = pb.TakeLimitRequest(name="sms", limit=1, per_seconds=100000, algorithm=pb.LIMIT_ALGORITHM_SLIDING_WINDOW)
        first, second = (stub.TakeLimit(window, metadata=TOKEN) for stub in (a, b))
        self.assertTrue(first.allowed and not second.allowed and 99000 < second.retry_after_seconds < 102000)
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.TakeLimit, pb.TakeLimitRequest(name="mail", per_seconds=1))

    def test_jobs(self):
        """A job goes to one worker, and is forgotten when it is done."""
        take = pb.TakeJobRequest(scheduler="mails")
        self.assertFalse(a.TakeJob(take, metadata=TOKEN).HasField("job"))
        waiting = b.TakeJob.future(pb.TakeJobRequest(scheduler="mails", wait_seconds=60), metadata=TOKEN)
        job = f' {{"to": ["a@example.org", null], "price": 10.0, "id": {2**160}}}\n'
        a.PlanJob(pb.PlanJobRequest(scheduler="mails", id="7", json=job), metadata=TOKEN)
        taken = waiting.result().job
        self.assertEqual((taken.id, taken.json), ("7", job))
        self.assertFalse(a.TakeJob(take, metadata=TOKEN).HasField("job"))
        done = pb.FinishJobRequest(scheduler="mails", id="7", token=taken.token)
        a.FinishJob(done, metadata=TOKEN)
        self.fails(grpc.StatusCode.FAILED_PRECONDITION, a.FinishJob, done)
        a.PlanJob(pb.PlanJobRequest(scheduler="mails", id="8", json="1", after_seconds=600), metadata=TOKEN)
        a.ForgetJob(pb.ForgetJobRequest(scheduler="mails", id="8"), metadata=TOKEN)
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.PlanJob, pb.PlanJobRequest(scheduler="mails", id="9", json="{"))

    def test_messages(self):
        """A message reaches the program that listens for its name, from one member or by broadcast."""
        heard = b.Receive(pb.ReceiveRequest(names=["shop.Order", ""]), metadata=TOKEN)
        heard.initial_metadata()
        sent = pb.SendRequest(member="b", name="shop.Order", payload=b"\x00tea", acknowledged=True)
        correlation = a.Send(sent, metadata=TOKEN).correlation
        message = next(heard)
        self.assertEqual((message.payload, message.name, message.sender_name), (b"\x00tea", "shop.Order", "a"))
        self.assertEqual((message.correlation, message.lost), (correlation, 0))
        delivery = a.Broadcast(pb.BroadcastRequest(payload=b"all"), metadata=TOKEN)
        self.assertEqual((list(delivery.acknowledged), list(delivery.missing)), (["b"], []))
        self.assertEqual(next(heard).payload, b"all")
        heard.cancel()
        self.fails(grpc.StatusCode.NOT_FOUND, a.Send, pb.SendRequest(member="nobody"))
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.Send, pb.SendRequest(member="b", name="Order\n"))

    def test_requests(self):
        """A program answers what another one asks. The end of either is an error for the other."""
        answers = queue.Queue()
        answers.put(pb.AnswerRequest(names=["greet"]))
        questions = b.Answer(iter(answers.get, None), metadata=TOKEN)
        ask = pb.AskRequest(member="b", name="greet", payload=b"Ada")

        def answer(**result):
            question = next(questions)
            self.assertEqual((question.payload, question.name, question.sender_name), (b"Ada", "greet", "a"))
            answers.put(pb.AnswerRequest(question=question.id, **result))

        # The agent learns the name a moment after the call has begun. Until then, it has no handler for the request.
        def begin():
            asked = a.Ask.future(ask, metadata=TOKEN)
            if asked.exception() is not None and asked.code() == grpc.StatusCode.UNIMPLEMENTED:
                return None
            return asked

        replier = threading.Thread(target=answer, kwargs={"payload": b"Hello Ada"})
        replier.start()
        self.assertEqual(until(begin).result().payload, b"Hello Ada")
        replier.join()
        asked = a.Ask.future(ask, metadata=TOKEN)
        answer(error="out of greetings")
        self.assertEqual(asked.code(), grpc.StatusCode.UNKNOWN)
        self.assertIn("out of greetings", asked.details())
        self.fails(grpc.StatusCode.DEADLINE_EXCEEDED, a.Ask, ask, timeout=0.2)
        asked = a.Ask.future(pb.AskRequest(member="b", name="greet", payload=b"last"), metadata=TOKEN, timeout=40)
        self.assertTrue(20 < next(one for one in questions if one.payload == b"last").timeout_seconds < 41)
        answers.put(None)
        self.assertEqual(asked.code(), grpc.StatusCode.UNKNOWN)
        self.fails(grpc.StatusCode.UNAVAILABLE, a.Ask, ask)
        nothing = pb.AskRequest(member="b", name="nothing")
        self.fails(grpc.StatusCode.UNIMPLEMENTED, a.Ask, nothing)

    def test_topics(self):
        """A subscriber gets the publications to its topics in their order."""
        publications = b.Subscribe(pb.SubscribeRequest(topics=["tea", "milk"]), metadata=TOKEN)
        publications.initial_metadata()

        def publish(topic, payload):
            a.Publish(pb.PublishRequest(topic=topic, payload=payload), metadata=TOKEN)

        for topic, payload in ("tea", b"1"), ("coffee", b"2"), ("milk", b"3"):
            publish(topic, payload)
        got = [next(publications) for _ in range(2)]
        self.assertEqual([(one.topic, one.payload) for one in got], [("tea", b"1"), ("milk", b"3")])
        self.assertEqual({one.publisher_name for one in got}, {"a"})
        publications.cancel()
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.Subscribe, pb.SubscribeRequest())

    def test_local(self):
        """A client that asks for it gets what clients of its own agent publish and broadcast."""
        publications = a.Subscribe(pb.SubscribeRequest(topics=["own"], local=True), metadata=TOKEN)
        messages = a.Receive(pb.ReceiveRequest(names=["own"], local=True), metadata=TOKEN)
        for stream in publications, messages:
            stream.initial_metadata()
        a.Publish(pb.PublishRequest(topic="own", payload=b"1"), metadata=TOKEN)
        a.Broadcast(pb.BroadcastRequest(name="own", payload=b"2"), metadata=TOKEN)
        self.assertEqual((next(publications).payload, next(messages).payload), (b"1", b"2"))
        for stream in publications, messages:
            stream.cancel()

    def test_filters(self):
        """A filter matches many topics, while a topic with a star in its name stays exact."""
        publications = b.Subscribe(pb.SubscribeRequest(topics=["prices.*"], filters=["orders.>"]), metadata=TOKEN)
        publications.initial_metadata()
        for topic in "prices.tea", "orders.eu.new", "prices.*":
            a.Publish(pb.PublishRequest(topic=topic), metadata=TOKEN)
        self.assertEqual({next(publications).topic for _ in range(2)}, {"orders.eu.new", "prices.*"})
        publications.cancel()
        self.fails(grpc.StatusCode.INVALID_ARGUMENT, a.Subscribe, pb.SubscribeRequest(filters=["a.>.b"]))

    def test_durable_topics(self):
        """A consumer resumes at another agent, and is told what it has missed."""
        def call(stub, name, **fields):
            return getattr(stub, name)(getattr(pb, name + "Request")(topic="log", **fields), metadata=TOKEN)

        call(a, "SetRetention", retention=pb.Retention(count=2))
        self.assertFalse(call(a, "FetchBatch", consumer="c").HasField("batch"))
        self.assertEqual([call(a, "AppendToTopic", payload=bytes([one])).offset for one in range(3)], [1, 2, 3])
        for step in "ReleaseBatch", "AcknowledgeBatch":
            batch = call(a, "FetchBatch", consumer="c", batch_size=1).batch
            self.assertEqual((batch.first_missed, batch.last_missed, batch.publications[0].payload), (1, 1, b"\1"))
            call(b, "RenewBatch", consumer="c", token=batch.token, lease_seconds=60)
            call(b, step, consumer="c", token=batch.token)
            self.fails(grpc.StatusCode.FAILED_PRECONDITION, a.RenewBatch, pb.RenewBatchRequest(topic="log", consumer="c", token=batch.token))
        self.assertEqual([one.offset for one in call(b, "FetchBatch", consumer="c").batch.publications], [3])
        self.assertEqual([one.offset for one in call(b, "ReadTopic").publications], [2, 3])
        self.assertEqual(dict(call(b, "GetTopic").consumers), {"c": 3})
        call(a, "DeleteConsumer", consumer="c")
        self.assertEqual(dict(call(b, "GetTopic").consumers), {})
        call(a, "DeleteTopic")
        self.fails(grpc.StatusCode.NOT_FOUND, a.GetTopic, pb.GetTopicRequest(topic="log"))

    def test_slow_reader(self):
        """A client that reads nothing costs the agent little memory, and learns how much it has lost."""
        def memory():
            with open(f"/proc/{os.environ['SHOAL_TEST_B_PROCESS']}/status", encoding="ascii") as status:
                return next(int(line.split()[1]) >> 10 for line in status if line.startswith("VmRSS"))

        publications = b.Subscribe(pb.SubscribeRequest(topics=["flood"]), metadata=TOKEN)
        publications.initial_metadata()
        before = memory()
        for _ in range(300):
            a.Publish(pb.PublishRequest(topic="flood", payload=bytes(1 << 20)), metadata=TOKEN)
        self.assertLess(memory() - before, 150)
        a.Publish(pb.PublishRequest(topic="flood", payload=b"end"), metadata=TOKEN)
        lost = 0
        while (publication := next(publications)).payload != b"end":
            lost += publication.lost
        self.assertGreater(lost + publication.lost, 200)
        publications.cancel()


if __name__ == "__main__":
    unittest.main(verbosity=2)
