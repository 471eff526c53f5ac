// Makes any picture that the browser can show small enough for a call.
import { refused } from '../ui/form-dialog.tsx';

/** A frame of the session has 64 KiB, with all that is around the picture. */
const MOST_LETTERS = 60_000;
const QUALITY = 0.92;
/** The sizes that the server keeps. */
const FORMS = { face: { side: 192, type: 'image/jpeg' }, emoji: { side: 96, type: 'image/png' } };

/** A `data:` address. A face fills its square, and an emoji fits into it. */
export async function shrink(file: File, kind: keyof typeof FORMS): Promise<string> {
  const image = await createImageBitmap(file).catch(() => undefined);
  const canvas = document.createElement('canvas');
  const { side, type } = FORMS[kind];
  canvas.width = canvas.height = side;
  const pen = canvas.getContext('2d');
  if (!image || !pen) throw refused('no-picture');
  const scale = side / (kind === 'face' ? Math.min : Math.max)(image.width, image.height);
  const [width, height] = [image.width * scale, image.height * scale];
  // JPEG would make black what is transparent.
  pen.fillStyle = 'white';
  if (kind === 'face') pen.fillRect(0, 0, side, side);
  pen.imageSmoothingQuality = 'high';
  // In a portrait the head is above the middle.
  pen.drawImage(image, (side - width) / 2, (side - height) / (kind === 'face' ? 4 : 2), width, height);
  image.close();
  const address = canvas.toDataURL(type, QUALITY);
  return address.length > MOST_LETTERS ? canvas.toDataURL(type, QUALITY / 2) : address;
}

export const base64Of = (address: string): string => address.slice(address.indexOf(',') + 1);
