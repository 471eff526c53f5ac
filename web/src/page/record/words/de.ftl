tab-talks = Unterhaltungen
tab-collections = Sammlungen
tab-reviews = Prüfungen
tab-cases = Fälle
tab-proofs = Integrität
tab-holds = Löschsperren
tab-keeping = Fristen
tab-quarantine = Quarantäne
tab-looks = Zugriffe
tab-notice = Hinweis

## Audit-Sitzungen
why-look = Audit-Sitzung starten
why-look-text = Jeder Zugriff wird mit Fall und Grund protokolliert. Records Officers können das Protokoll einsehen.
case = Fall
look-reason = Grund für den Zugriff
look-reason-hint = Nachrichten zur Bestellung vom 17. März
look-begin = Sitzung starten
look-end = Sitzung beenden
looking = { $case } · { $reason }
no-case = Ihnen ist kein Fall zugewiesen
no-case-text = Ein Fall erscheint hier, sobald ein Records Officer Ihnen Zugriff gewährt.

## Unterhaltungen
talk = Unterhaltung
find-text = Alle freigegebenen Nachrichten durchsuchen, auch bearbeitete und gelöschte
find-who = Absender
looking-for = Suche läuft …
record-hits = { $hits ->
        [0] Keine Ergebnisse.
        [one] 1 Eintrag gefunden.
       *[other] { $more ->
                [yes] Die ersten { $hits } Einträge werden angezeigt.
               *[no] { $hits } Einträge gefunden.
            }
    }
pick-hit = Eintrag { $seq } von { $who } in { $talk } auswählen
to-talks = Alle Unterhaltungen anzeigen
newer = Neuere anzeigen
filter-talks = Nach Raum oder Mitglied filtern
no-talks = Keine Unterhaltungen freigegeben
no-talks-text = Ihr Zugriff für diesen Fall umfasst keine Unterhaltungen.
since-day = seit { $day }
entries = { $entries ->
        [one] 1 Eintrag
       *[other] { $entries } Einträge
    }
as-of = Ansicht der Mitglieder am { $time }
as-of-now = Aktuelle Ansicht der Mitglieder
seen-at = Stand vom
seen-now = Jetzt
as-written = Vollständiger Verlauf
people-then = { $people ->
        [one] 1 Mitglied zu diesem Zeitpunkt
       *[other] { $people } Mitglieder zu diesem Zeitpunkt
    }
more-then = Und { $people } weitere.
nothing-then = Keine Nachrichten vor diesem Zeitpunkt
nothing-then-text = Wählen Sie einen späteren Zeitpunkt.
talk-gap = { $reason ->
        [GAP_REASON_ERASED] { $entries ->
                [one] Ein Eintrag wurde endgültig gelöscht
               *[other] { $entries } Einträge wurden endgültig gelöscht
            }
        [GAP_REASON_RETENTION] { $entries ->
                [one] Ein Eintrag wurde nach Ablauf der Aufbewahrungsfrist gelöscht
               *[other] { $entries } Einträge wurden nach Ablauf der Aufbewahrungsfrist gelöscht
            }
        [GAP_REASON_LOST] Nach einem Failover oder einer Wiederherstellung können hier Einträge fehlen
       *[other] { $entries ->
                [one] Ein Eintrag ist nicht für Sie freigegeben
               *[other] { $entries } Einträge sind nicht für Sie freigegeben
            }
    }
entry-number = Eintrag { $seq }
edit-of = Bearbeitung von Eintrag { $seq }
redacted = Gelöscht
was-edited = Später bearbeitet
was-held = Geschrieben am { $time }, zur Prüfung zurückgehalten und von { $who } freigegeben.
readers = Wer Zugriff hatte
readers-were = { $people ->
        [0] Niemand sonst hatte Zugriff.
       *[other] Benutzer mit Zugriff:
    }
file-opened-by = { $who } hat eine nicht prüfbare Datei in Eintrag { $seq } freigegeben
show-versions = Bearbeitungsverlauf anzeigen
hide-versions = Bearbeitungsverlauf ausblenden
version-kind = { $kind ->
        [edit] Bearbeitet von { $who }
        [redaction] Gelöscht von { $who }
        [import_redaction] Gelöscht durch Import { $number }
       *[other] Geschrieben von { $who }
    }
because = Grund: { $reason }
file-judged = { $state ->
        [FILE_STATE_CLEAN] Eine Datei in Eintrag { $seq } hat die Virenprüfung bestanden
        [FILE_STATE_INFECTED] In einer Datei in Eintrag { $seq } wurde ein Virus erkannt
       *[other] Eine Datei in Eintrag { $seq } konnte nicht geprüft werden
    }
audit-text-kind = { $kind ->
        [room_created] Neuer Raum
        [topic] Thema
        [reaction] Reaktion
        [reaction_ended] Entfernte Reaktion
        [renamed] Raumname
        [redaction] Grund der Löschung
        [removed] Grund der Entfernung
       *[other] Begründung
    }
audit-draft = Entwurf, nie gesendet
audit-scheduled = Geplant
audit-scheduled-for = Geplant für { $time }. Andere Mitglieder sehen diesen Eintrag nicht.
audit-call = Anruf, nicht aufgezeichnet
audit-confirmations = Bestätigungen anzeigen
audit-confirmed-count = Bestätigt: { $confirmed } von { $people }
audit-not-confirmed = Nicht bestätigt
audit-left-room = Nicht mehr im Raum seit { $time }
audit-deactivated = Konto deaktiviert
audit-confirmed-late = Verspätet
talk-about = { $kind ->
        [acknowledgement_asked] { $who } hat für Eintrag { $seq } eine Lesebestätigung bis { $due } angefordert
        [acknowledged] { $who } hat Eintrag { $seq } als gelesen bestätigt
        [acknowledgement_reminded] Mitglieder, die Eintrag { $seq } nicht bestätigt hatten, wurden erinnert
        [call_joined] { $who } ist dem Anruf in Eintrag { $seq } beigetreten
        [link_preview] Die Links in Eintrag { $seq } wurden für eine Vorschau abgerufen
        [link_preview_removed] { $who } hat die Linkvorschauen von Eintrag { $seq } entfernt
        [schedule_cancelled] { $who } hat die geplante Nachricht in Eintrag { $seq } zurückgezogen
        [schedule_failed] Die geplante Nachricht in Eintrag { $seq } wurde nicht gesendet
        [redaction] { $who } hat die Nachricht in Eintrag { $seq } gelöscht
        [import_redaction] Import { $number } hat die Nachricht in Eintrag { $seq } gelöscht
        [reaction] { $who } hat auf Eintrag { $seq } mit { $reaction } reagiert
       *[other] { $who } hat { $reaction } von Eintrag { $seq } entfernt
    }

## Fälle
cases-text = Ein Fall dokumentiert, warum ein Auditor die Nachrichten anderer Benutzer lesen darf.
no-cases = Noch keine Fälle
open-case = Fall eröffnen
case-number = Fallnummer
case-number-hint = 2026-014
case-title = Titel
case-opened = Eröffnet am { $day } von { $who }
case-closed = Geschlossen
change-case = Fall { $number } verwalten
close-case = Fall schließen
reopen-case = Fall wieder öffnen
ask-scope = Zugriff gewähren
ask-scope-text = Erfordert die Genehmigung eines zweiten Records Officers oder Operators. Jeder Zugriff wird protokolliert.
ask = Genehmigung beantragen
auditor = Auditor
scope-what = Umfang
scope-life = Dauer
scope-nobody = Wählen Sie einen Auditor aus.
exports-direct = Export von Direktnachrichten erlauben
reviews-alone = Nur Prüfungen
figures-alone = Nur anonyme Statistiken
scope-state = { $state ->
        [SCOPE_STATE_ASKED] Genehmigung ausstehend
        [SCOPE_STATE_GIVEN] Bis { $day }
       *[other] Beendet
    }
end-scope = Widerrufen

## Umfang
extent-empty = Legen Sie den Umfang fest: Personen, Räume, Zeitraum oder Stichwörter.
extent-people = für { $names } sichtbare Nachrichten
extent-rooms = in { $names }
extent-from = seit { $day }
extent-until = vor { $day }
extent-words = mit { $words }
add-person = + Person
add-group = + Gruppe
add-talk = + Raum
take-away = Entfernen
find-group = Gruppe nach Namen suchen
find-talk = Raum suchen oder Link einfügen

## Löschsperren
holds-text = Eine Löschsperre (Legal Hold) bewahrt Nachrichten unabhängig von Aufbewahrungsfristen und Löschanträgen auf.
no-holds = Keine Löschsperren
place-hold = Neue Löschsperre
hold-now = Löschsperre setzen
hold-what = Aufzubewahrende Nachrichten
hold-reason = Grund
hold-words = Nur Nachrichten mit einem dieser Stichwörter
hold-words-hint = Rechnung, Liefertermin
hold-no-case = Eröffnen Sie zuerst einen Fall.
hold-placed = Gesetzt am { $day } von { $who }
hold-lifted = Aufgehoben am { $day }
lift-hold = Aufheben …

## Fristen
keeping-text = Nach Ablauf der Aufbewahrungsfrist werden Nachrichten endgültig gelöscht, sofern keine Löschsperre besteht.
new-rule = Neue Frist
keep-what = Gilt für
keep-everything = Alle übrigen Nachrichten
keep-one-room = Nachrichten in einem Raum
keep-one-group = Nachrichten von Mitgliedern einer Gruppe
keep-room = Nachrichten in „{ $name }“
keep-group = Nachrichten von { $name }
keep-nothing = Wählen Sie einen Raum oder eine Gruppe.
keep-how-long = Aufbewahrungsfrist (Tage)
keep-hint = Das Verkürzen der Frist erfordert eine zweite Genehmigung.
keep-ever = Unbefristete Aufbewahrung
keep-short = Aufbewahrung: weniger als 1 Tag
keep-days = { $days ->
        [one] Aufbewahrung: 1 Tag
       *[other] Aufbewahrung: { $days } Tage
    }

## Zugriffe
looks-text = Jede Compliance-Aktion wird protokolliert, auch das Lesen des Audit-Logs.
only-case = Nach Fall filtern
deed = { $kind ->
        [auditor_read] hat auf das Audit-Log zugegriffen
        [export] hat Daten exportiert
        [account_changed] hat Berechtigungen geändert
        [account_created] hat ein Konto erstellt
        [link_created] hat einen Einladungs- oder Passwort-Link erstellt
        [reset_mailed] hat einen Passwort-Link per E-Mail senden lassen
        [guest_end_set] hat den Ablauf eines Gastkontos geändert
        [case_saved] hat einen Fall erstellt oder geändert
        [scope_asked] hat Zugriff für einen Auditor beantragt
        [scope_ended] hat den Zugriff eines Auditors widerrufen
        [hold_placed] hat eine Löschsperre gesetzt
        [retention_set] hat eine Aufbewahrungsfrist festgelegt oder beantragt
        [least_set] hat eine Mindestaufbewahrungsfrist festgelegt oder beantragt
        [erasure_asked] hat die Genehmigung einer Löschung beantragt
        [erased] hat eine Löschung veranlasst
        [notice_published] hat den Hinweis veröffentlicht
        [notice_accepted] hat dem Hinweis zugestimmt
        [collection_saved] hat eine Sammlung erstellt oder bearbeitet
        [collected] hat den Inhalt einer Sammlung geändert
        [act_asked] hat eine Genehmigung beantragt
        [act_confirmed] hat einen Antrag genehmigt
        [act_refused] hat einen Antrag abgelehnt
        [import_requested] hat einen Import beantragt
        [import_ended] hat einen Import beendet
        [user_matched] hat einen importierten Verlauf neu zugeordnet
       *[other] { $kind }
    }

## Der Hinweis
notice-text = Benutzer müssen diesem Hinweis zustimmen, bevor sie Hansard verwenden können.
notice-published = Version { $version }, veröffentlicht am { $day } von { $who }
new-notice = Neuer Hinweis
new-notice-text = Alle Benutzer müssen dem neuen Hinweis zustimmen, bevor sie fortfahren können.
notice-words = Text
publish = Veröffentlichen
programs-until = Bots und Skripte ausnehmen bis
programs-until-text = So bleibt ihren Besitzern Zeit, dem Hinweis zuzustimmen.
accepted = { $people ->
        [one] 1 Benutzer hat zugestimmt
       *[other] { $people } Benutzer haben zugestimmt
    }
not-accepted = { $people ->
        [0] Alle haben zugestimmt
        [one] 1 Benutzer hat noch nicht zugestimmt
       *[other] { $people } Benutzer haben noch nicht zugestimmt
    }

## Integrität
proof-text = Die Server, die das Audit-Log speichern, signieren gemeinsam einen kryptografischen Fingerabdruck aller Einträge. Diese Prüfung erkennt nachträglich geänderte, entfernte oder eingefügte Einträge.
proof-again = Erneut prüfen
proof-good = Audit-Log verifiziert
proof-bad = Audit-Log konnte nicht verifiziert werden
proof-entries = Alle { $entries } Einträge sind von der Mehrheit der zuständigen Server signiert. Von diesem Browser geprüft um { $time }.
proof-since = Alle seit dem { $day } geprüften Einträge sind unverändert.
proof-first = Künftige Prüfungen in diesem Browser erkennen jede Änderung an diesen Einträgen.
proof-none = Es liegen noch keine Signaturen vor. Prüfen Sie in einer Minute erneut.
proof-fault = { $fault ->
        [unsigned] { $part }: Nur { $signed } von { $voters } Servern haben signiert. Prüfen Sie in einer Minute erneut. Besteht das Problem weiterhin, wenden Sie sich an einen Operator.
        [older] { $part }: Bereits geprüfte Einträge fehlen. Prüfen Sie in einer Minute erneut. Besteht das Problem weiterhin, sichern Sie die Daten dieses Browsers und wenden Sie sich an die IT-Sicherheit.
        [silent] { $part }: Die Server liefern keine Daten zu diesem bereits geprüften Shard. Prüfen Sie in einer Minute erneut. Besteht das Problem weiterhin, sichern Sie die Daten dieses Browsers und wenden Sie sich an die IT-Sicherheit.
        [changed] { $part }: Frühere Einträge wurden verändert. Sichern Sie die Daten dieses Browsers und wenden Sie sich an die IT-Sicherheit.
        [other] { $part }: Dies ist nicht das Audit-Log, das dieser Browser zuvor geprüft hat. Möglicherweise wurde es aus einer Sicherung wiederhergestellt. Fragen Sie einen Operator nach Zeitpunkt und Datenverlust.
       *[broken] { $part }: Die Serverantwort ist ungültig. Wenden Sie sich an einen Operator.
    }
proof-anew = Als neue Referenz übernehmen
proof-unchecked = Prüfung nicht möglich
proof-cannot = Die Signaturprüfung erfordert HTTPS und einen aktuellen Browser.
proof-column = Shard
proof-size = Einträge
proof-signed = Signaturen
proof-made = Zuletzt signiert
proof-signers = { $signed } von { $voters }
proof-meta = Benutzer und Berechtigungen
proof-part = Räume, Shard { $number }
proof-others = Als Nachweis für Dritte dient ein Export. Er lässt sich auf jedem Computer prüfen mit:

## Sammlungen
collection = Sammlung
collection-hint = Wählen Sie eine vorhandene Sammlung oder geben Sie einen neuen Namen ein.
collection-for = Beschreibung
collection-made = { $messages ->
        [one] 1 Nachricht · erstellt am { $day } von { $who }
       *[other] { $messages } Nachrichten · erstellt am { $day } von { $who }
    }
collection-empty = Diese Sammlung ist leer
collection-partly-shown = Nur die ersten { $messages } Nachrichten werden angezeigt und nach Schlagwort gefiltert. Ein Export enthält alle Nachrichten.
collections-text = Sammlungen bündeln relevante Nachrichten mit Notizen und Schlagwörtern. Sie sind für alle sichtbar, die an diesem Fall arbeiten.
no-collections = Noch keine Sammlungen
no-collections-text = Fügen Sie Nachrichten aus einer Unterhaltung oder aus Suchergebnissen hinzu.
all-collections = Alle Sammlungen
new-collection = Neue Sammlung
collect-one = Zur Sammlung hinzufügen
collect-some = { $messages ->
        [one] 1 Nachricht zur Sammlung hinzufügen
       *[other] { $messages } Nachrichten zur Sammlung hinzufügen
    }
collect-now = Hinzufügen
collect-note = Notiz
collect-tags = Schlagwörter
collect-tags-hint = Preis, Lieferung
collected = Zu „{ $collection }“ hinzugefügt.
collected-by = Hinzugefügt von { $who } am { $day }
collected-gone = Diese Nachricht ist nicht für Sie freigegeben oder wurde endgültig gelöscht.
change-note = Notiz bearbeiten
take-out = Aus der Sammlung entfernen
user-export = Nachrichten einer Person exportieren
user-export-text = Der Export enthält nur, was Ihr genehmigter Umfang in diesem Fall abdeckt:
user-export-no-direct = Ihr Umfang erlaubt keinen Export von Direktnachrichten. Deckt er welche von dieser Person ab, wird der Download abgelehnt. Bitten Sie einen Records Officer um einen Umfang mit „Export von Direktnachrichten erlauben“.
user-export-no-scope = Sie haben in diesem Fall keinen genehmigten Umfang zum Lesen von Nachrichten. Bitten Sie einen Records Officer um Zugriff auf die Person und den Zeitraum. Ein zweiter Records Officer oder Operator muss ihn genehmigen.
user-export-cases = Fälle anzeigen
user-export-user = Person
user-export-no-user = Wählen Sie eine Person aus.
user-export-first = Erster Tag
user-export-last = Letzter Tag
user-export-days = Beide Tage zählen mit, in Ihrer Zeitzone ({ $zone }). Ein leeres Feld bedeutet keine Begrenzung.
user-export-files = Anhänge einschließen
user-export-period = { $ends ->
        [first-last] { $first } bis { $last }
        [first-open] ab { $first }
        [open-last] bis { $last }
       *[open-open] gesamter Zeitraum
    }
user-export-part = Teil { $part } von { $parts }
user-export-note = Verfasst von { $name }, { $period } ({ $zone }), soweit der Umfang des Auditors es abdeckte.
user-export-note-incomplete = Unvollständig: Der Export, der diese Sammlung erstellt hat, ist nicht abgeschlossen.
user-export-step = { $step ->
        [listing] Bisher gefundene Einträge: { $found }.
        [collecting] Zu Sammlungen hinzugefügte Einträge: { $collected } von { $found }.
        [downloading] Gefundene Einträge: { $found }. Heruntergeladene Archive: { $saved } von { $parts }.
        [empty] In Ihrem Umfang wurde für diesen Zeitraum nichts von dieser Person gefunden. Prüfen Sie die Person und die Daten. Deckt Ihr Umfang sie nicht ab, bitten Sie einen Records Officer um einen größeren.
       *[done] Der Export ist abgeschlossen. In Ihrem Umfang gefundene Einträge: { $found }. Dazu zählen Nachrichten, Entwürfe, Reaktionen, Raumnamen und Themen.
    }
user-export-stopped = Der Export wurde vorzeitig angehalten.
user-export-size = { $entries ->
        [one] 1 Eintrag
       *[other] { $entries } Einträge
    }
user-export-options = Jedes Archiv ist auch als Sammlung gespeichert. Dort finden Sie weitere Formate, laufende Nummern und Schwärzungen.
user-export-download = Herunterladen
user-export-resume = Fortsetzen
user-export-new = Neuer Export
user-export-done = Fertig
hand-over = Sammlung exportieren
hand-over-text = Das Archiv enthält alle Versionen jeder Nachricht, die Personen mit Zugriff und einen Integritätsnachweis.
hand-over-as = Format
hand-over-format = { $format ->
        [html] HTML, zum Lesen und Drucken
        [eml] E-Mail (EML)
       *[rsmf] RSMF, für Relativity und andere E-Discovery-Tools
    }
hand-over-with = Einschließen
hand-over-files = Anhänge
hand-over-notes = Notizen und Schlagwörter
hand-over-numbers = Präfix der laufenden Nummern
hand-over-first = Startnummer
hand-over-blacken = Zu schwärzende Inhalte
hand-over-blacken-text = Eine CSV-Datei mit den Spalten room, seq, passage, file und ground. Geschwärzte Exporte enthalten keine Notizen und Schlagwörter.
hand-over-done = Export heruntergeladen. Nach dem Entpacken lässt er sich auf jedem Computer prüfen mit:
hand-over-left-out = { $files ->
        [one] 1 Datei wurde ausgelassen, weil sie blockiert oder geschwärzt ist.
       *[other] { $files } Dateien wurden ausgelassen, weil sie blockiert oder geschwärzt sind.
    }
hand-over-elsewhere = Einige geschwärzte Inhalte sind an anderer Stelle im Export noch sichtbar:
hand-over-command = Mit diesem Befehl exportieren Sie ohne Größenlimit in einen Ordner:
export = Exportieren
exporting = Archiv wird erstellt

## Prüfungen
reviews-waiting = Ausstehend
reviews-decided = Abgeschlossen
no-reviews = Keine Prüfungen vorhanden
no-reviews-text = Hier erscheinen für Sie freigegebene Nachrichten, die eine Inhaltsregel zurückhält oder markiert oder die als Stichprobe ausgewählt wurden.
review-reason = { $reason ->
        [REVIEW_REASON_HELD] Zurückgehalten, noch nicht zugestellt
        [REVIEW_REASON_FOUND] Von einer Inhaltsregel markiert
       *[other] Stichprobe
    }
review-kind = { $kind ->
        [renamed] Umbenennung des Raums
        [scheduled] geplante Nachricht
        [edit] Bearbeitung von Eintrag { $seq }
        [room_created] Name eines neuen Raums
        [topic] Thema des Raums
        [reaction] Reaktion auf Eintrag { $seq }
       *[other] { $kind }
    }
review-to = an { $who }
review-files = Anhänge: { $names }
review-rules = Regel: { $rules }.
review-gone = Der Text ist nicht verfügbar, weil er gelöscht wurde oder seine Aufbewahrungsfrist abgelaufen ist.
review-note = Begründung (wird protokolliert)
review-decide = { $decision ->
        [REVIEW_DECISION_RELEASED] Freigeben
        [REVIEW_DECISION_REJECTED] Ablehnen
       *[other] Geprüft
    }
review-decided = { $decision ->
        [REVIEW_DECISION_RELEASED] Freigegeben von { $who }, { $time }.
        [REVIEW_DECISION_REJECTED] Abgelehnt von { $who }, { $time }.
       *[other] Geprüft von { $who }, { $time }.
    }
show-talk = Unterhaltung anzeigen

## Was der Server ablehnt
refused-review-unknown = Dieser Eintrag ist nicht in Ihrer Warteschlange oder Sie haben keinen Zugriff.
refused-review-decided = Diese Prüfung ist bereits abgeschlossen.
refused-collection-unknown = Diese Sammlung gibt es in diesem Fall nicht.

## Quarantäne
quarantine-text = Dateien in Quarantäne können nicht geöffnet werden. Nicht prüfbare Dateien können Sie für alle freigeben, die die Nachricht sehen.
no-quarantine = Keine Dateien in Quarantäne
quarantine-state = { $state ->
        [FILE_STATE_INFECTED] Virus erkannt
       *[other] Nicht prüfbar
    }
release-file = Datei freigeben
release-file-text = Diese Datei wurde nicht auf Viren geprüft. Alle, die die Nachricht sehen, können sie dann öffnen. Ihr Name und der Grund werden im Audit-Log protokolliert.
release-why = Grund

## Importierter Verlauf
audit-imported-edit = Vor dem Import bearbeitet
audit-imported = Aufgezeichnet { $time } durch Import { $number }. Absender (im Export { $author }) und ursprüngliche Zeit sind ungeprüfte Angaben.

## Isolation und Failover
audit-recovered = Nach einem Failover von den Datenträgern des Standorts wiederhergestellt. Ursprünglich gesendet: { $time }.
audit-failover = Nachrichten, die am Standort { $office } zwischen { $since } und { $until } geschrieben wurden, sind möglicherweise verloren.
audit-restored = Dieser Raum wurde am { $until } aus einer älteren Kopie wiederhergestellt. Später geschriebene Nachrichten sind möglicherweise verloren.
