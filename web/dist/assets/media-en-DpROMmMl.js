var e=`media-not-loaded = This file couldn't be loaded. Check your connection and try again.
media-too-large = This file is too large to open here. Download it instead.
media-unplayable = Your browser can't play this file. Download it and open it in another app.
media-no-picture = Only the sound is playing. If this file has a picture, download it and open it in another app.
pdf-failed = This PDF can't be displayed. Download it and open it in another app.
pdf-password = This PDF is password-protected. Download it and open it in another app.
pdf-incomplete = Some pages, text or images can't be displayed. Download the PDF to see everything.
pdf-page-failed = This page can't be displayed.
pdf-pages = Pages
pdf-page = Page { $page } of { $pages }
pdf-larger = Zoom in
pdf-smaller = Zoom out
`;export{e as default};