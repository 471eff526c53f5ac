var e=`media-not-loaded = Diese Datei konnte nicht geladen werden. Prüfen Sie Ihre Verbindung und versuchen Sie es erneut.
media-too-large = Diese Datei ist zu groß, um sie hier zu öffnen. Laden Sie sie herunter.
media-unplayable = Ihr Browser kann diese Datei nicht abspielen. Laden Sie sie herunter und öffnen Sie sie in einer anderen App.
media-no-picture = Es wird nur der Ton abgespielt. Falls die Datei ein Bild enthält, laden Sie sie herunter und öffnen Sie sie in einer anderen App.
pdf-failed = Diese PDF-Datei kann nicht angezeigt werden. Laden Sie sie herunter und öffnen Sie sie in einer anderen App.
pdf-password = Diese PDF-Datei ist passwortgeschützt. Laden Sie sie herunter und öffnen Sie sie in einer anderen App.
pdf-incomplete = Einige Seiten, Texte oder Bilder können nicht angezeigt werden. Laden Sie die PDF-Datei herunter, um alles zu sehen.
pdf-page-failed = Diese Seite kann nicht angezeigt werden.
pdf-pages = Seiten
pdf-page = Seite { $page } von { $pages }
pdf-larger = Vergrößern
pdf-smaller = Verkleinern
`;export{e as default};