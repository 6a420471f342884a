"""Pages, waits and compares-and-sets through a client that openapi-python-client has generated as `agent_api`.

Usage: generated_client.py URL TOKEN, for an agent that has stores and one more member.
"""
import concurrent.futures
import sys

from agent_api import AuthenticatedClient
from agent_api.api.keys import install_key
from agent_api.api.members import list_members, set_tags
from agent_api.api.stores import get_entry, set_entry
from agent_api.types import File

client = AuthenticatedClient(sys.argv[1], sys.argv[2])

first = list_members.sync(client=client, page_size=1)
second = list_members.sync(client=client, page_size=1, page_token=first.next_page_token)
assert sorted(member.name for member in first.members + second.members) == ["a", "b"]

known = list_members.sync(client=client).version
assert list_members.sync_detailed(client=client, after=known, wait=0.1).status_code == 304
with concurrent.futures.ThreadPoolExecutor(1) as thread:
    waiting = thread.submit(list_members.sync, client=client, after=known, wait=60)
    set_tags.sync(client=client, set_=["zone=a"])
    assert waiting.result().version != known


def write(**condition):
    return set_entry.sync_detailed("generated", "key", client=client, body=File(b"value"), **condition)


assert write(if_none_match="*").status_code == 204
version = get_entry.sync_detailed("generated", "key", client=client).headers["ETag"]
assert [write(if_match=version).status_code for _ in range(2)] == [204, 412]
assert install_key.sync_detailed(client=client, body=File(b"no key")).status_code == 400
print("the generated client pages, waits, and compares and sets")
