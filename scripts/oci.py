#!/usr/bin/env python3
"""Packs a root directory as a container image. Usage: scripts/oci.py ROOT TAG ARCHIVE [GZIP_LEVEL]

Reads the user, working directory and entry point from standard input, in the format of scripts/image.py. The archive
is an OCI layout for podman, skopeo, containerd and kind. It also has the index that every version of `docker load`
reads. Set ARCHITECTURE if the root is not for this machine's architecture.
"""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile
import typing

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
# The content of these paths comes from the build machine or from testing the image, so it is left out.
EMPTIED_FOLDERS = ("proc", "sys", "dev", "run", "tmp")
EXCLUDED_FILES = ("etc/resolv.conf", "etc/hostname")

Json = dict[str, typing.Any]


class HashingWriter(io.RawIOBase):
    """A writer that computes the SHA-256 of the bytes passing through it."""

    def __init__(self, output: typing.BinaryIO) -> None:
        self.output, self.sha = output, hashlib.sha256()

    def write(self, data: typing.Any) -> int:
        self.sha.update(data)
        return self.output.write(data)

    def digest(self) -> str:
        return f"sha256:{self.sha.hexdigest()}"


def write_layer(root: pathlib.Path, output: typing.BinaryIO, level: int) -> tuple[str, str]:
    """Writes the root's files as one layer. Returns the layer's compressed and uncompressed digests."""
    stored = HashingWriter(output)
    with gzip.GzipFile(fileobj=stored, mode="wb", compresslevel=level, mtime=0, filename="") as packed:
        unpacked = HashingWriter(typing.cast(typing.BinaryIO, packed))
        with tarfile.open(fileobj=typing.cast(typing.BinaryIO, unpacked), mode="w|", format=tarfile.PAX_FORMAT) as tar:
            for folder, folders, names in os.walk(root):
                relative = os.path.relpath(folder, root)
                if relative in EMPTIED_FOLDERS:
                    folders.clear()
                    continue
                for name in sorted(folders + names):
                    path = os.path.normpath(os.path.join(relative, name))
                    if path not in EXCLUDED_FILES:
                        tar.add(os.path.join(folder, name), path, recursive=False)
    return stored.digest(), unpacked.digest()


def main(root: pathlib.Path, tag: str, archive: pathlib.Path, level: int = 6) -> None:
    user, workdir, *entry = sys.stdin.read().splitlines()
    architecture = os.environ.get("ARCHITECTURE") or subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    with tempfile.TemporaryFile() as layer, tarfile.open(archive, "w") as tar:
        stored, unpacked = write_layer(root, layer, level)

        def add(name: str, data: typing.BinaryIO) -> None:
            member = tarfile.TarInfo(name)
            member.size = data.seek(0, os.SEEK_END)
            data.seek(0)
            tar.addfile(member, data)

        def blob(kind: str, value: Json) -> Json:
            text = json.dumps(value).encode()
            digest = hashlib.sha256(text).hexdigest()
            add(f"blobs/sha256/{digest}", io.BytesIO(text))
            return {"mediaType": kind, "digest": f"sha256:{digest}", "size": len(text)}

        def blob_path(digest: str) -> str:
            return f"blobs/{digest.replace(':', '/')}"

        add(blob_path(stored), layer)
        run_config = {"User": user, "WorkingDir": workdir, "Entrypoint": entry, "Cmd": ["--help"], "StopSignal": "SIGTERM"}
        run_config["Env"] = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]
        image = {"architecture": architecture, "os": "linux", "config": run_config, "rootfs": {"type": "layers", "diff_ids": [unpacked]}}
        config = blob("application/vnd.oci.image.config.v1+json", image)
        packed = {"mediaType": "application/vnd.oci.image.layer.v1.tar+gzip", "digest": stored, "size": layer.tell()}
        manifest = blob(MANIFEST, {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [packed]})
        names = {"org.opencontainers.image.ref.name": tag.split(":")[1], "io.containerd.image.name": f"docker.io/library/{tag}"}
        index = {"schemaVersion": 2, "manifests": [{**manifest, "annotations": names}]}
        docker = [{"Config": blob_path(config["digest"]), "RepoTags": [tag], "Layers": [blob_path(stored)]}]
        for name, value in {"oci-layout": {"imageLayoutVersion": "1.0.0"}, "index.json": index, "manifest.json": docker}.items():
            add(name, io.BytesIO(json.dumps(value).encode()))


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), sys.argv[2], pathlib.Path(sys.argv[3]), *map(int, sys.argv[4:]))
