files-with-it = Anhänge
files-going = Wird nach dem Hochladen gesendet.
files-not-yet = Abbrechen
file-away = { $name } entfernen
file-sending = { $name } wird hochgeladen
file-sent = { $sent } von { $size }
file-waiting = Warten auf Verbindung
file-state = { $state ->
        [FILE_STATE_INFECTED] Blockiert: Virus erkannt. Bitten Sie den Absender um eine virenfreie Kopie.
        [FILE_STATE_UNSCANNABLE] Blockiert: Virenprüfung nicht möglich, etwa wegen eines Passworts. Ein Records Officer kann die Datei freigeben.
       *[FILE_STATE_WAITING] Virenprüfung läuft …
    }
file-save = { $name } herunterladen
save-file = Herunterladen
picture-open = { $name } anzeigen
picture-previous = Vorheriges Bild
picture-next = Nächstes Bild
picture-place = { $place } von { $all }
picture-failed = Keine Vorschau verfügbar. Laden Sie das Bild herunter.
files-most = Sie können maximal { $most } Dateien pro Nachricht anhängen. Senden Sie die übrigen separat.
file-too-large = { $name } ist zu groß (maximal { $most }).
