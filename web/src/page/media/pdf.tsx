// Draws a PDF with PDF.js, because the browsers of phones cannot embed one. Its scripts, forms and links are not used.
import { ZoomIn, ZoomOut } from 'lucide';
import { getDocument, type PDFDocumentProxy, PDFWorker, TextLayer } from 'pdfjs-dist/legacy/build/pdf.mjs';
import scanDecoder from 'pdfjs-dist/wasm/jbig2_nowasm_fallback.js?url';
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { pdfWorker } from '../trusted.ts';
import { Icon } from '../ui/icon.tsx';
import { Loading } from '../ui/states.tsx';
import { t } from '../words.ts';

/** Every page has an element, even while it is not drawn. */
const MAX_PAGES = 1000;
/** Safari on iOS draws nothing on a canvas with more than 16 megapixels, and several pages are drawn at once. */
const MAX_CANVAS_PIXELS = 8e6;
const MAX_PAGE_WIDTH_PX = 900;
const ZOOMS = [1, 1.5, 2, 3];

interface Opened {
  document: PDFDocumentProxy;
  /** The first page's width divided by its height. Other pages have this shape until they are drawn. */
  ratio: number;
}

export function Pdf({ blob, onFault }: { blob: Blob; onFault: (text: string) => void }): VNode {
  const [opened, setOpened] = useState<Opened>();
  const [isIncomplete, setIncomplete] = useState(false);
  useEffect(() => {
    const port = new Worker(pdfWorker(), { type: 'module' });
    port.onerror = () => onFault(t('pdf-failed'));
    let task: ReturnType<typeof getDocument> | undefined;
    const open = async (): Promise<Opened> => {
      const data = await blob.arrayBuffer();
      // The decoder for JPEG 2000 is not included.
      setIncomplete(new TextDecoder('latin1').decode(data).includes('/JPXDecode'));
      // Neither are the character maps of East Asian fonts. Text that needs one is not drawn.
      class BinaryDataFactory {
        fetch({ kind }: { kind: string }): Promise<never> {
          if (kind === 'cMapUrl') setIncomplete(true);
          return Promise.reject(new Error(`${kind} is not included`));
        }
      }
      const worker = PDFWorker.create({ port });
      // The content security policy forbids WebAssembly, so scans need a JavaScript decoder from this folder.
      const wasmUrl = scanDecoder.replace(/[^/]*$/, '');
      task = getDocument({ data, worker, BinaryDataFactory, wasmUrl, useWasm: false });
      const document = await task.promise;
      const { width, height } = (await document.getPage(1)).getViewport({ scale: 1 });
      return { document, ratio: width / height };
    };
    open().then(setOpened, ({ name }: Error) =>
      onFault(t(name === 'PasswordException' ? 'pdf-password' : 'pdf-failed')),
    );
    return () => {
      // A worker that is stuck on a file would never confirm that it has cleaned up.
      setTimeout(() => port.terminate(), 1000);
      task?.destroy().catch(() => undefined);
    };
  }, [blob]);
  return opened ? <Pages {...opened} isIncomplete={isIncomplete} /> : <Loading />;
}

function Pages({ document, ratio, isIncomplete }: Opened & { isIncomplete: boolean }): VNode {
  const scroller = useRef<HTMLElement>(null);
  const [fitted, setFitted] = useState(0);
  const [zoom, setZoom] = useState(0);
  const [current, setCurrent] = useState(1);
  /** The scroll position as a share of the document, which zooming preserves. */
  const position = useRef(0);
  const count = Math.min(document.numPages, MAX_PAGES);
  const width = Math.floor(fitted * (ZOOMS[zoom] ?? 1));
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([box]) => setFitted(Math.min(box?.contentRect.width ?? 0, MAX_PAGE_WIDTH_PX)));
    if (scroller.current) observer.observe(scroller.current);
    scroller.current?.focus();
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => scroller.current?.scrollTo({ top: position.current * scroller.current.scrollHeight }), [width]);
  const scrolled = ({ scrollTop, scrollHeight, clientHeight, children }: HTMLElement): void => {
    position.current = scrollTop / scrollHeight;
    const line = scrollTop + (clientHeight * scrollTop) / Math.max(1, scrollHeight - clientHeight);
    setCurrent([...children].findLastIndex(page => (page as HTMLElement).offsetTop <= line) + 1 || 1);
  };
  const zoomButton = (by: number, label: string): VNode => (
    <button
      type="button"
      class="icon-button"
      aria-label={label}
      title={label}
      aria-disabled={!ZOOMS[zoom + by]}
      onClick={() => ZOOMS[zoom + by] && setZoom(zoom + by)}
    >
      <Icon of={by < 0 ? ZoomOut : ZoomIn} size={20} />
    </button>
  );
  return (
    <>
      <div class="picture-steps">
        {zoomButton(-1, t('pdf-smaller'))}
        <small>{t('pdf-page', { page: current, pages: document.numPages })}</small>
        {zoomButton(1, t('pdf-larger'))}
      </div>
      {(isIncomplete || count < document.numPages) && <small role="status">{t('pdf-incomplete')}</small>}
      {/* A scrollable region must be focusable. */}
      <section
        ref={scroller}
        class="pdf-pages"
        tabIndex={0}
        aria-label={t('pdf-pages')}
        onScroll={event => scrolled(event.currentTarget)}
      >
        {width > 0 &&
          Array.from({ length: count }, (_, at) => (
            <Page key={at} document={document} number={at + 1} width={width} ratio={ratio} />
          ))}
      </section>
    </>
  );
}

interface PageProps extends Opened {
  number: number;
  width: number;
}

/** Holds a canvas only while it is near the visible part of the document. */
function Page({ document: pdf, number, width, ratio: expected }: PageProps): VNode {
  const box = useRef<HTMLDivElement>(null);
  const [isNear, setNear] = useState(false);
  const [ratio, setRatio] = useState(expected);
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver(entries => setNear(entries.at(-1)?.isIntersecting ?? false), {
      root: box.current?.parentElement ?? null,
      rootMargin: '50%',
    });
    if (box.current) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  useEffect(() => {
    if (!isNear) return;
    const stop = new AbortController();
    const canvas = document.createElement('canvas');
    const container = document.createElement('div');
    const draw = async (): Promise<void> => {
      const page = await pdf.getPage(number);
      stop.signal.throwIfAborted();
      const scale = width / page.getViewport({ scale: 1 }).width;
      const viewport = page.getViewport({ scale });
      const density = Math.min(devicePixelRatio, Math.sqrt(MAX_CANVAS_PIXELS / (width * viewport.height)));
      setRatio(width / viewport.height);
      [canvas.width, canvas.height] = [width * density, viewport.height * density];
      container.style.setProperty('--total-scale-factor', String(scale));
      box.current?.append(canvas, container);
      const drawing = page.render({ canvas, viewport: page.getViewport({ scale: scale * density }) });
      // Invisible text over the picture can be selected, found and read aloud.
      const text = new TextLayer({ textContentSource: page.streamTextContent(), container, viewport });
      stop.signal.addEventListener('abort', () => {
        drawing.cancel();
        text.cancel();
        page.cleanup();
      });
      await Promise.all([drawing.promise, text.render()]);
    };
    draw().catch(() => setFailed(!stop.signal.aborted));
    return () => {
      stop.abort();
      canvas.width = 0;
      canvas.remove();
      container.remove();
    };
  }, [isNear, width]);
  return (
    <div ref={box} class="pdf-page" style={{ width: `${width}px`, height: `${width / ratio}px` }}>
      {hasFailed && <p>{t('pdf-page-failed')}</p>}
    </div>
  );
}
