var e=`followed-only-unread = Nur ungelesene
followed-mark-read = Alle als gelesen markieren
followed-incomplete = Einige Räume sind gerade nicht erreichbar. Ihre Threads fehlen hier.
followed-none = Noch keine Threads
followed-none-unread = Keine neuen Antworten
followed-none-text = Hier stehen die Threads, die Sie beginnen, in denen Sie schreiben oder denen Sie folgen.
followed-no-root = Die erste Nachricht kann nicht angezeigt werden.
followed-no-replies = Noch keine Antworten
followed-new = { $unread } neu
followed-stop = Nicht mehr folgen
followed-stopped = Sie folgen diesem Thread nicht mehr.
`;export{e as default};