var e=`followed-only-unread = Nur ungelesene
followed-mark-read = Alle als gelesen markieren
followed-incomplete = Einige Räume sind gerade nicht erreichbar. Threads aus diesen Räumen werden nicht angezeigt.
followed-none = Noch keine Threads
followed-none-unread = Keine neuen Antworten
followed-none-text = Hier erscheinen Threads, die Sie starten, in denen Sie antworten oder denen Sie folgen.
followed-no-root = Die ursprüngliche Nachricht ist nicht verfügbar.
followed-no-replies = Noch keine Antworten
followed-new = { $unread } neu
followed-stop = Nicht mehr folgen
followed-stopped = Sie folgen diesem Thread nicht mehr.
`;export{e as default};