"""Generates the sample attachments. Each is a valid file of its type."""

import io
import random
import struct
import zipfile
import zlib


def picture(rng: random.Random, width: int = 640, height: int = 400) -> bytes:
    """Returns a PNG of hills below a sky."""
    greens = [bytes((70 + 9 * depth, 150 - 22 * depth, 80 - 6 * depth)) for depth in range(4)]
    hills = [
        (0.3 + 0.12 * depth + rng.uniform(0, 0.1), rng.randint(2, 90), green) for depth, green in enumerate(greens)
    ]
    rows = bytearray()
    for y in range(height):
        rows.append(0)
        colour = bytes((150 + y // 8, 190 + y // 10, 235))
        spans = []
        for top, slope, ground in hills:
            below = max(0, y - int(top * height))
            spans.append((min(width, below * slope // 20), ground))
        row = bytearray(colour * width)
        for span, ground in spans:
            row[: 3 * span] = ground * span
        rows += row
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        struct.pack(">I", len(content)) + kind + content + struct.pack(">I", zlib.crc32(kind + content))
        for kind, content in (
            (b"IHDR", struct.pack(">2I5B", width, height, 8, 2, 0, 0, 0)),
            (b"IDAT", zlib.compress(bytes(rows))),
            (b"IEND", b""),
        )
    )


def pdf(text: str) -> bytes:
    """Returns a one-page PDF with one line of text."""
    line = f"BT /F1 18 Tf 72 720 Td ({text}) Tj ET".encode("latin-1")
    objects = (
        b"<< /Type /Catalog /Pages 2 0 R >>",
        b"<< /Type /Pages /Kids [3 0 R] /Count 1 >>",
        (
            b"<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R /Resources << /Font << /F1 5 0 R >> >> "
            b">>"
        ),
        b"<< /Length %d >>\nstream\n%s\nendstream" % (len(line), line),
        b"<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>",
    )
    out, offsets = bytearray(b"%PDF-1.4\n"), []
    for number, content in enumerate(objects, 1):
        offsets.append(len(out))
        out += b"%d 0 obj\n%s\nendobj\n" % (number, content)
    table = b"".join(b"%010d 00000 n \n" % offset for offset in offsets)
    end = b"xref\n0 6\n0000000000 65535 f \n%strailer\n<< /Size 6 /Root 1 0 R >>\nstartxref\n%d\n%%%%EOF\n" % (
        table,
        len(out),
    )
    return bytes(out + end)


def document(*paragraphs: str) -> bytes:
    """Returns a Word document (docx)."""
    kinds = "application/vnd.openxmlformats"
    schema = "http://schemas.openxmlformats.org"
    body = "".join(f"<w:p><w:r><w:t>{text}</w:t></w:r></w:p>" for text in paragraphs)
    parts = {
        "[Content_Types].xml": f'<Types xmlns="{schema}/package/2006/content-types"><Default Extension="rels" '
        f'ContentType="{kinds}-package.relationships+xml"/><Override PartName="/word/document.xml" '
        f'ContentType="{kinds}-officedocument.wordprocessingml.document.main+xml"/></Types>',
        "_rels/.rels": f'<Relationships xmlns="{schema}/package/2006/relationships"><Relationship Id="rId1" '
        f'Type="{schema}/officeDocument/2006/relationships/officeDocument" Target="word/document.xml"/>'
        "</Relationships>",
        "word/document.xml": f'<w:document xmlns:w="{schema}/wordprocessingml/2006/main"><w:body>{body}</w:body>'
        "</w:document>",
    }
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in parts.items():
            # A fixed timestamp keeps the bytes the same for the same seed.
            archive.writestr(
                zipfile.ZipInfo(name, (2026, 1, 5, 9, 0, 0)), f'<?xml version="1.0" encoding="UTF-8"?>{text}'
            )
    return out.getvalue()


def attachments(rng: random.Random) -> dict[str, bytes]:
    """Returns the content of each attachment, by file name."""
    readings = "".join(f"2026-01-{day:02},A-17,{rng.uniform(380, 420):.1f}\n" for day in range(1, 32))
    long_name = (
        "Protokoll der Durchflussmengenmessgerätekalibrierung "
        + "und aller Nachmessungen " * 7
        + "(endgültig, 2. Fassung).txt"
    )
    return {
        "north-gate.png": picture(rng),
        "mounting.pdf": pdf("How to mount the flow meter"),
        "readings.csv": f"day,unit,litres\n{readings}".encode(),
        "offer.docx": document("Offer", "Twelve flow meters, with mounting and a year of service."),
        long_name: b"Alles in Ordnung.\n",
        "empty.txt": b"",
    }
