"""Tests what profile histories store."""

import re

from cluster import Cluster, Export, Refused
from drivers import picture, unique

HELD_USER = "custodian"


class Pictures:
    """Uploads pictures as a user who is under a legal hold."""

    def __init__(self, cluster: Cluster, operator: str) -> None:
        self.emoji = unique()
        cluster.call(HELD_USER, "AddEmoji", name=self.emoji, picture=picture())
        try:
            cluster.call(HELD_USER, "AddEmoji", name=self.emoji, picture=picture())
        except Refused as refused:
            assert refused.reason == "NAME_TAKEN", refused
        else:
            raise AssertionError("a duplicate emoji was accepted")

        # Request ids are unique per caller, so two callers can use the same one in a history.
        request = cluster.request_id()
        self.avatars = [
            cluster.call(HELD_USER, "SetFace", picture=picture(), requestId=used)["person"]["face"]
            for used in (cluster.request_id(), request)
        ]
        cluster.call(operator, "RemoveFace", person=cluster.id(HELD_USER), requestId=request)

    def check(self, export: Export) -> None:
        log = export.formats["jsonl"].decode(errors="replace")
        digests = set(re.findall(rf"Custom emoji: {self.emoji} \(picture with SHA-256 (\w+)", log))
        assert len(digests) == 1, f"only the accepted picture may be stored: {digests}"
        for digest in self.avatars:
            assert f"Shown until now. Avatar (picture with SHA-256 {digest})" in log, "a held avatar was not copied"
