picture-previous = Vorheriges Bild
picture-next = Nächstes Bild
picture-place = { $place } von { $all }
picture-failed = Keine Vorschau verfügbar. Laden Sie das Bild herunter.
