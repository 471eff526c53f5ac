// Scales any image that the browser can decode down to a size that fits in one request.
import { validationError } from '../ui/form-dialog.tsx';

/** A session frame is limited to 64 KiB, including the rest of the request. */
const MAX_URL_LENGTH = 60_000;
const QUALITY = 0.92;
/** The sizes and formats that the server stores. */
const FORMATS = { face: { side: 192, type: 'image/jpeg' }, emoji: { side: 96, type: 'image/png' } };

/** Returns a `data:` URL. An avatar is cropped to fill its square, and an emoji is scaled to fit inside it. */
export async function shrink(file: File, kind: keyof typeof FORMATS): Promise<string> {
  const image = await createImageBitmap(file).catch(() => undefined);
  const canvas = document.createElement('canvas');
  const { side, type } = FORMATS[kind];
  canvas.width = canvas.height = side;
  const context = canvas.getContext('2d');
  if (!image || !context) throw validationError('no-picture');
  const scale = side / (kind === 'face' ? Math.min : Math.max)(image.width, image.height);
  const [width, height] = [image.width * scale, image.height * scale];
  // JPEG would turn transparent pixels black.
  context.fillStyle = 'white';
  if (kind === 'face') context.fillRect(0, 0, side, side);
  context.imageSmoothingQuality = 'high';
  // In a portrait, the head is above the centre.
  context.drawImage(image, (side - width) / 2, (side - height) / (kind === 'face' ? 4 : 2), width, height);
  image.close();
  const address = canvas.toDataURL(type, QUALITY);
  return address.length > MAX_URL_LENGTH ? canvas.toDataURL(type, QUALITY / 2) : address;
}

export const base64Of = (address: string): string => address.slice(address.indexOf(',') + 1);
