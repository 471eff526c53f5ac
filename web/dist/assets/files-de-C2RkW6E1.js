var e=`files-with-it = Dateien dazu
files-going = Das geht von selbst hinaus, sobald die Dateien da sind.
files-not-yet = Noch nicht
file-away = { $name } entfernen
file-sending = { $name } ist unterwegs
file-sent = { $sent } von { $size }
file-waiting = Wartet auf die Verbindung
file-state = { $state ->
        [FILE_STATE_INFECTED] Für alle geschlossen: Ein Virus wurde darin gefunden. Wenn Sie die Datei brauchen, bitten Sie um eine saubere Kopie.
        [FILE_STATE_UNSCANNABLE] Für alle geschlossen: Sie ließ sich nicht auf Viren prüfen, etwa wegen eines Passworts. Die Aufsicht kann sie öffnen.
       *[FILE_STATE_WAITING] Wird auf Viren geprüft und öffnet sich dann hier von selbst.
    }
file-save = { $name } speichern
save-file = Speichern
picture-open = { $name } zeigen
picture-previous = Voriges Bild
picture-next = Nächstes Bild
picture-place = { $place } von { $all }
picture-failed = Dieses Bild lässt sich hier nicht zeigen. Speichern Sie es, um es anzusehen.
files-most = Eine Nachricht nimmt { $most } Dateien. Senden Sie die übrigen mit der nächsten.
file-too-large = { $name } ist zu groß: Mehr als { $most } geht nicht.
`;export{e as default};