// Generates small files for the tests of viewers.
import type { Page } from 'playwright-core';

const HELVETICA = '<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica >>';
/** A font that is not embedded, and needs a character map. */
export const JAPANESE_FONT =
  '<< /Type /Font /Subtype /Type0 /BaseFont /HeiseiMin-W3 /Encoding /90ms-RKSJ-H /DescendantFonts [<< /Type /Font ' +
  '/Subtype /CIDFontType0 /BaseFont /HeiseiMin-W3 /FontDescriptor << /FontName /HeiseiMin-W3 /Flags 6 >> ' +
  '/CIDSystemInfo << /Registry (Adobe) /Ordering (Japan1) /Supplement 2 >> >>] >>';
/** A red picture in the fax format that scanners use. Each bit repeats the row above. */
const SCAN =
  '<< /Subtype /Image /Width 8 /Height 8 /BitsPerComponent 1 /ColorSpace [/Indexed /DeviceRGB 1 <000000FF0000>] ' +
  '/Filter [/ASCIIHexDecode /CCITTFaxDecode] /DecodeParms [null << /K -1 /Columns 8 >>] /Length 3 >>\nstream\nFF>\nendstream';

/** Returns a PDF with one line of text and a scan in the middle of each page, and a script that would run when it opens. */
export function pdfOf(lines: string[], font = HELVETICA): Buffer {
  const pageOf = (line: string, at: number): string[] => {
    const drawing = `q 200 0 0 200 200 320 cm /S Do Q 0 0.4 0.3 rg 60 700 475 80 re f 0 g BT /F 24 Tf 60 640 Td (${line}) Tj ET`;
    return [
      `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents ${6 + 2 * at} 0 R /Resources << /Font << /F 3 0 R >> /XObject << /S 4 0 R >> >> >>`,
      `<< /Length ${drawing.length} >>\nstream\n${drawing}\nendstream`,
    ];
  };
  const objects = [
    '<< /Type /Catalog /Pages 2 0 R /OpenAction << /S /JavaScript /JS (app.alert(1)) >> >>',
    `<< /Type /Pages /Count ${lines.length} /Kids [${lines.map((_, at) => `${5 + 2 * at} 0 R`).join(' ')}] >>`,
    font,
    SCAN,
    ...lines.flatMap(pageOf),
  ];
  let [body, table] = ['%PDF-1.4\n', `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`];
  for (const [at, object] of objects.entries()) {
    table += `${String(body.length).padStart(10, '0')} 00000 n \n`;
    body += `${at + 1} 0 obj\n${object}\nendobj\n`;
  }
  const trailer = `trailer\n<< /Size ${objects.length + 1} /Root 1 0 R >>\nstartxref\n${body.length}\n%%EOF\n`;
  return Buffer.from(body + table + trailer);
}

/** Returns a silent WAV file with 16,000 bytes per second. */
export function wavOf(seconds: number): Buffer {
  const file = Buffer.alloc(44 + seconds * 16_000);
  file.write('RIFF....WAVEfmt ');
  file.write('data', 36);
  // The file's size, the format's size, mono PCM, samples and bytes per second, 16 bits, and the samples' size.
  const fields = { 4: file.length - 8, 16: 16, 20: 0x10001, 24: 8000, 28: 16_000, 32: 0x100002, 40: file.length - 44 };
  for (const [at, value] of Object.entries(fields)) file.writeUInt32LE(value, Number(at));
  return file;
}

/** Has the signature of an MP4 file, and nothing that a browser can decode. */
export const UNPLAYABLE_VIDEO = Buffer.concat([Buffer.from('\0\0\0\x10ftypisom\0\0\0\0'), Buffer.alloc(99, 7)]);

/** Records a short WebM video in the page. */
export async function recordVideo(page: Page): Promise<Buffer> {
  const bytes = await page.evaluate(async () => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 320, height: 180 });
    const pen = Object.assign(canvas.getContext('2d') as CanvasRenderingContext2D, { fillStyle: 'teal' });
    const painter = setInterval(() => pen.fillRect(0, 0, 320, 180), 20);
    const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: 'video/webm;codecs=vp8' });
    const parts: Blob[] = [];
    recorder.ondataavailable = ({ data }) => {
      if (data.size && parts.push(data) === 3) recorder.stop();
    };
    recorder.start(50);
    await new Promise(resolve => (recorder.onstop = resolve));
    clearInterval(painter);
    return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
  });
  return Buffer.from(bytes);
}
