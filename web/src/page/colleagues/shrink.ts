// Scales any image that the browser can decode down to a size that fits in one request.
import { refused } from '../ui/form-dialog.tsx';

/** A session frame is limited to 64 KiB, including the rest of the request. */
const MOST_LETTERS = 60_000;
const QUALITY = 0.92;
/** The sizes and formats that the server stores. */
const FORMS = { face: { side: 192, type: 'image/jpeg' }, emoji: { side: 96, type: 'image/png' } };

/** Returns a `data:` URL. An avatar is cropped to fill its square, and an emoji is scaled to fit inside it. */
export async function shrink(file: File, kind: keyof typeof FORMS): Promise<string> {
  const image = await createImageBitmap(file).catch(() => undefined);
  const canvas = document.createElement('canvas');
  const { side, type } = FORMS[kind];
  canvas.width = canvas.height = side;
  const pen = canvas.getContext('2d');
  if (!image || !pen) throw refused('no-picture');
  const scale = side / (kind === 'face' ? Math.min : Math.max)(image.width, image.height);
  const [width, height] = [image.width * scale, image.height * scale];
  // JPEG would turn transparent pixels black.
  pen.fillStyle = 'white';
  if (kind === 'face') pen.fillRect(0, 0, side, side);
  pen.imageSmoothingQuality = 'high';
  // In a portrait, the head is above the centre.
  pen.drawImage(image, (side - width) / 2, (side - height) / (kind === 'face' ? 4 : 2), width, height);
  image.close();
  const address = canvas.toDataURL(type, QUALITY);
  return address.length > MOST_LETTERS ? canvas.toDataURL(type, QUALITY / 2) : address;
}

export const base64Of = (address: string): string => address.slice(address.indexOf(',') + 1);
