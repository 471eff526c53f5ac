tab-talks = Gespräche
tab-collections = Sammlungen
tab-reviews = Prüfungen
tab-cases = Fälle
tab-proofs = Beweis
tab-holds = Sperren
tab-keeping = Fristen
tab-quarantine = Quarantäne
tab-looks = Einsichten
tab-notice = Hinweis

## Warum jemand hineinsieht
why-look = Warum sehen Sie hinein?
why-look-text = Fall und Grund werden mit allem aufgezeichnet, was Sie öffnen. Die Aufsicht kann es sehen.
case = Fall
look-reason = Was Sie suchen
look-reason-hint = Was zur Bestellung vom 17. März gesagt wurde
look-begin = Beginnen
look-end = Beenden
looking = { $case } · { $reason }
no-case = Sie arbeiten an keinem Fall
no-case-text = Sobald Sie für einen Fall etwas lesen dürfen, steht es hier.

## Gespräche
talk = Gespräch
find-text = Alle freigegebenen Texte durchsuchen, auch geänderte und gelöschte
find-who = Wer es sagte
looking-for = Sucht …
record-hits = { $hits ->
        [0] Nichts gefunden.
        [one] Ein Eintrag gefunden.
       *[other] { $more ->
                [yes] Die ersten { $hits } Einträge.
               *[no] { $hits } Einträge gefunden.
            }
    }
pick-hit = Nr. { $seq } von { $who } in { $talk } wählen
to-talks = Alle Gespräche zeigen
newer = Neuere
filter-talks = Gespräch nach Raum oder Personen finden
no-talks = Nichts ist freigegeben
no-talks-text = Es gibt kein Gespräch, aus dem Sie für diesen Fall etwas lesen dürfen.
since-day = seit { $day }
entries = { $entries ->
        [one] ein Eintrag
       *[other] { $entries } Einträge
    }
as-of = Wie es die Beteiligten sahen: { $time }
as-of-now = Wie es die Beteiligten jetzt sehen
seen-at = Gesehen am
seen-now = Jetzt
as-written = Alles, was je geschrieben wurde
people-then = { $people ->
        [one] Eine Person war dabei
       *[other] { $people } Personen waren dabei
    }
more-then = Und { $people } weitere.
nothing-then = Bis dahin wurde nichts gesagt
nothing-then-text = Wählen Sie einen späteren Zeitpunkt.
talk-gap = { $reason ->
        [GAP_REASON_ERASED] { $entries ->
                [one] Ein Eintrag wurde endgültig gelöscht
               *[other] { $entries } Einträge wurden endgültig gelöscht
            }
        [GAP_REASON_RETENTION] { $entries ->
                [one] Ein Eintrag wird nicht mehr aufbewahrt
               *[other] { $entries } Einträge werden nicht mehr aufbewahrt
            }
        [GAP_REASON_LOST] Nach einem Failover oder einer Wiederherstellung können hier Einträge fehlen
       *[other] { $entries ->
                [one] Ein Eintrag ist Ihnen nicht freigegeben
               *[other] { $entries } Einträge sind Ihnen nicht freigegeben
            }
    }
entry-number = Nr. { $seq }
edit-of = Neuer Text von Nr. { $seq }
redacted = Gelöscht
was-edited = Später bearbeitet
was-held = Geschrieben am { $time }, zur Prüfung angehalten und von { $who } durchgelassen.
readers = Wer es lesen konnte
readers-were = { $people ->
        [0] Niemand sonst konnte es lesen.
       *[other] Lesen konnten es:
    }
file-opened-by = { $who } hat eine Datei von Nr. { $seq } freigegeben, die kein Scanner prüfen konnte
show-versions = Alle Fassungen zeigen
hide-versions = Fassungen verbergen
version-kind = { $kind ->
        [edit] { $who } änderte es in
        [redaction] { $who } löschte es
       *[other] { $who } schrieb
    }
because = Grund: { $reason }
file-judged = { $state ->
        [FILE_STATE_CLEAN] Ein Scanner hat in einer Datei von Nr. { $seq } nichts gefunden
        [FILE_STATE_INFECTED] Ein Scanner hat in einer Datei von Nr. { $seq } einen Virus gefunden
       *[other] Kein Scanner konnte in eine Datei von Nr. { $seq } sehen
    }
audit-scheduled = Geplant
audit-scheduled-for = Zu senden am { $time }. Kein anderes Mitglied sieht diesen Eintrag.
audit-call = Anruf, nicht aufgezeichnet
audit-confirmations = Wer es bestätigt hat
audit-confirmed-count = Bestätigt: { $confirmed } von { $people }
audit-not-confirmed = Nicht bestätigt
audit-confirmed-late = Verspätet
talk-about = { $kind ->
        [acknowledgement_asked] { $who } bat, Nr. { $seq } bis { $due } zu bestätigen
        [acknowledged] { $who } bestätigte, Nr. { $seq } gelesen zu haben
        [acknowledgement_reminded] Wer Nr. { $seq } nicht bestätigt hatte, wurde erinnert
        [call_joined] { $who } ging in den Anruf von Nr. { $seq }
        [schedule_cancelled] { $who } nahm die geplante Nachricht Nr. { $seq } zurück
        [schedule_failed] Die geplante Nachricht Nr. { $seq } wurde nicht gesendet
        [redaction] { $who } löschte Nr. { $seq }
        [reaction] { $who } reagierte auf Nr. { $seq } mit { $reaction }
       *[other] { $who } nahm { $reaction } von Nr. { $seq } zurück
    }

## Fälle
cases-text = Ein Fall sagt, warum jemand lesen darf, was andere geschrieben haben.
no-cases = Es gibt noch keinen Fall
open-case = Fall öffnen
case-number = Nummer
case-number-hint = 2026-014
case-title = Worum es geht
case-opened = Geöffnet am { $day } von { $who }
case-closed = Geschlossen
change-case = Fall { $number } ändern
close-case = Schließen
reopen-case = Wieder öffnen
ask-scope = Jemanden lesen lassen
ask-scope-text = Eine zweite Person aus Aufsicht oder Verwaltung muss zustimmen. Jede Einsicht wird aufgezeichnet.
ask = Beantragen
auditor = Wer liest
scope-what = Was gelesen werden darf
scope-life = Wie lange
scope-nobody = Wählen Sie, wer liest.
exports-direct = Auch Direktnachrichten dürfen exportiert werden
reviews-alone = Nur zum Prüfen
figures-alone = Nur für Zahlen ohne Namen
scope-state = { $state ->
        [SCOPE_STATE_ASKED] Wartet auf eine zweite Zustimmung
        [SCOPE_STATE_GIVEN] Bis { $day }
       *[other] Beendet
    }
end-scope = Beenden

## Worum es geht
extent-empty = Sagen Sie, worum es geht: Personen, Räume, Tage oder Wörter.
extent-people = was { $names } sehen konnte
extent-rooms = in { $names }
extent-from = seit { $day }
extent-until = vor { $day }
extent-words = mit { $words }
add-person = + Person
add-group = + Gruppe
add-talk = + Raum
take-away = Wegnehmen
find-group = Gruppe nach Namen finden
find-talk = Raum finden, oder Adresse einfügen

## Sperren
holds-text = Was eine Sperre nennt, bleibt erhalten, was immer Fristen oder eine Löschung sagen.
no-holds = Nichts ist gesperrt
place-hold = Sperre setzen
hold-now = Ab jetzt sperren
hold-what = Was erhalten bleibt
hold-reason = Warum
hold-words = Nur Nachrichten mit einem dieser Wörter
hold-words-hint = Rechnung, Liefertermin
hold-no-case = Öffnen Sie zuerst einen Fall.
hold-placed = Gesetzt am { $day } von { $who }
hold-lifted = Aufgehoben am { $day }
lift-hold = Aufheben …

## Fristen
keeping-text = Nach dieser Zeit werden Nachrichten endgültig gelöscht, wenn keine Sperre sie erhält.
new-rule = Neue Frist
keep-what = Welche Nachrichten
keep-everything = Alle übrigen
keep-one-room = Die eines Raums
keep-one-group = Die von Mitgliedern einer Gruppe
keep-room = Im Raum „{ $name }“
keep-group = Von { $name }
keep-nothing = Wählen Sie einen Raum oder eine Gruppe.
keep-how-long = Tage
keep-hint = Eine kürzere Frist als jetzt braucht eine zweite Zustimmung.
keep-ever = Bleiben für immer
keep-short = Bleiben weniger als einen Tag
keep-days = { $days ->
        [one] Bleiben einen Tag
       *[other] Bleiben { $days } Tage
    }

## Einsichten
looks-text = Alles, was mit den Aufzeichnungen geschieht, ist selbst ein Eintrag.
only-case = Nur dieser Fall
deed = { $kind ->
        [auditor_read] hat hineingesehen
        [export] hat exportiert
        [account_changed] hat geändert, was jemand darf
        [case_saved] hat einen Fall geändert
        [scope_asked] hat beantragt, dass jemand lesen darf
        [scope_ended] hat beendet, was jemand lesen darf
        [hold_placed] hat eine Sperre gesetzt
        [retention_set] hat festgelegt oder beantragt, wie lange Nachrichten bleiben
        [least_set] hat festgelegt oder beantragt, wie lange Nachrichten mindestens bleiben
        [erasure_asked] hat um ein zweites Ja zu einer Löschung gebeten
        [erased] hat eine Löschung verlangt
        [notice_published] hat den Hinweis veröffentlicht
        [notice_accepted] hat den Hinweis angenommen
        [collection_saved] hat eine Sammlung angelegt oder beschrieben
        [collected] hat eine Sammlung geändert
        [act_asked] hat eine zweite Zustimmung beantragt
        [act_confirmed] hat als zweite Person zugestimmt
        [act_refused] hat als zweite Person abgelehnt
       *[other] { $kind }
    }

## Der Hinweis
notice-text = Alle nehmen ihn an, bevor sie schreiben.
notice-published = Fassung { $version }, veröffentlicht am { $day } von { $who }
new-notice = Neuer Hinweis
new-notice-text = Alle werden gebeten, ihn anzunehmen, bevor es weitergeht.
notice-words = Text
publish = Veröffentlichen
programs-until = Programme kommen ohne ihn aus bis
programs-until-text = Für Bots und Skripte, deren Besitzer Zeit brauchen.
accepted = { $people ->
        [one] Eine Person hat ihn angenommen
       *[other] { $people } Personen haben ihn angenommen
    }
not-accepted = { $people ->
        [0] Es fehlt niemand
        [one] Eine Person hat ihn noch nicht angenommen
       *[other] { $people } Personen haben ihn noch nicht angenommen
    }
and-more = Und { $people } weitere.

## Ob alles da ist
proof-text = Jeder Eintrag trägt einen Fingerabdruck aller Einträge vor ihm, und die Rechner, die sie aufbewahren, unterschreiben gemeinsam den neuesten. Nichts lässt sich später ändern, herausnehmen oder einfügen, ohne dass es sich hier zeigt.
proof-again = Noch einmal prüfen
proof-good = Die Aufzeichnungen sind vollständig
proof-bad = Die Aufzeichnungen brauchen einen Blick
proof-entries = Alle { $entries } Einträge sind da, unterschrieben von mehr als der Hälfte der Rechner, die sie aufbewahren. Geprüft von diesem Browser um { $time }.
proof-since = Was er seit dem { $day } gesehen hat, ist unverändert.
proof-first = Ab jetzt merkt er auch, wenn einer davon je geändert wird.
proof-none = Noch hat kein Rechner etwas unterschrieben. Prüfen Sie in einer Minute noch einmal.
proof-fault = { $fault ->
        [unsigned] { $part }: Nur { $signed } von { $voters } Rechnern haben unterschrieben. Prüfen Sie in einer Minute noch einmal. Bleibt es so, fragen Sie die Verwaltung.
        [older] { $part }: Es fehlen Einträge, die dieser Browser gesehen hat. Prüfen Sie in einer Minute noch einmal. Bleibt es so, bewahren Sie die Daten dieses Browsers auf und ziehen Sie jemanden vom Fach hinzu.
        [silent] { $part }: Die Server zeigen nichts davon, obwohl dieser Browser Einträge davon gesehen hat. Prüfen Sie in einer Minute noch einmal. Bleibt es so, bewahren Sie die Daten dieses Browsers auf und ziehen Sie jemanden vom Fach hinzu.
        [changed] { $part }: Frühere Einträge sind nicht mehr, was sie waren. Bewahren Sie die Daten dieses Browsers auf, und ziehen Sie jemanden vom Fach hinzu.
        [other] { $part }: Das sind andere Aufzeichnungen als die, die dieser Browser kennt. Vielleicht stammen sie aus einer Sicherung: Die Verwaltung weiß, von wann, und was verloren ging.
       *[broken] { $part }: Was die Server sagen, ist nicht lesbar. Fragen Sie die Verwaltung.
    }
proof-anew = Ab jetzt diese beobachten
proof-unchecked = Das lässt sich hier nicht prüfen
proof-cannot = Ihr Browser prüft Unterschriften nur über https, und in einer aktuellen Version.
proof-column = Teil
proof-size = Einträge
proof-signed = Von Rechnern
proof-made = Unterschrieben
proof-signers = { $signed } von { $voters }
proof-meta = Personen und Rechte
proof-part = Räume, Teil { $number }
proof-others = Um es anderen zu beweisen, exportieren Sie, was sie brauchen. Auf jedem Rechner prüft das einen Export:

## Sammlungen
collection = Sammlung
collection-hint = Eine vorhandene, oder der Name einer neuen.
collection-for = Wofür sie ist
collection-made = { $messages ->
        [one] Eine Nachricht · angelegt am { $day } von { $who }
       *[other] { $messages } Nachrichten · angelegt am { $day } von { $who }
    }
collection-empty = Diese Sammlung ist leer
collections-text = Was in diesem Fall zählt, mit Notizen und Schlagwörtern. Alle, die an dem Fall arbeiten, sehen es.
no-collections = Es gibt noch keine Sammlung
no-collections-text = Nachrichten kommen aus einem Gespräch hinein, oder aus den Treffern einer Suche.
all-collections = Alle Sammlungen
new-collection = Neue Sammlung
collect-one = Sammeln
collect-some = { $messages ->
        [one] Diese Nachricht sammeln
       *[other] Diese { $messages } Nachrichten sammeln
    }
collect-now = Sammeln
collect-note = Warum es zählt
collect-tags = Schlagwörter
collect-tags-hint = Preis, Lieferung
collected = Es ist in „{ $collection }“.
collected-by = Von { $who }, { $day }
collected-gone = Ihnen nicht freigegeben, oder gelöscht.
change-note = Notiz ändern
take-out = Herausnehmen
hand-over = Übergeben
hand-over-text = Ein Archiv mit allem: jeder Fassung jeder Nachricht, wer sie lesen konnte, und dem Beweis, dass nichts geändert wurde.
hand-over-as = Als
hand-over-format = { $format ->
        [html] Seiten zum Lesen und Drucken
        [eml] E-Mails
       *[rsmf] RSMF, für Relativity und andere
    }
hand-over-with = Mit
hand-over-files = Den Dateien der Nachrichten
hand-over-notes = Notizen und Schlagwörtern
hand-over-numbers = Laufende Nummern beginnen mit
hand-over-first = Die erste Nummer
hand-over-blacken = Was zurückgehalten wird
hand-over-blacken-text = Eine Tabelle als CSV mit den Spalten room, seq, passage, file und ground. Notizen und Schlagwörter entfallen dann.
hand-over-done = Es ist gespeichert. Entpackt lässt es sich auf jedem Computer prüfen:
hand-over-left-out = { $files ->
        [one] Eine Datei fehlt: Niemand darf sie öffnen, oder sie wird zurückgehalten.
       *[other] { $files } Dateien fehlen: Niemand darf sie öffnen, oder sie werden zurückgehalten.
    }
hand-over-elsewhere = Was zurückgehalten wird, steht auch an anderer Stelle und ist dort zu lesen:
hand-over-command = Im Terminal schreibt dieser Befehl dasselbe in einen Ordner, wie groß es auch ist:
export = Exportieren
exporting = Das Archiv wird geschrieben

## Prüfungen
reviews-waiting = Wartet
reviews-decided = Entschieden
no-reviews = Nichts wartet auf Sie
no-reviews-text = Was eine Regel zurückhält oder findet, und was zufällig gezogen wird, steht hier, soweit Sie es für diesen Fall lesen dürfen.
review-reason = { $reason ->
        [REVIEW_REASON_HELD] Zurückgehalten: Noch hat es niemand gesehen
        [REVIEW_REASON_FOUND] Eine Regel hat etwas gefunden
       *[other] Zufällig gezogen
    }
review-kind = { $kind ->
        [renamed] neuer Name des Raums
        [scheduled] später zu sendende Nachricht
        [edit] neuer Text von Nr. { $seq }
        [room_created] Name eines neuen Raums
        [topic] Thema des Raums
        [reaction] Reaktion auf Nr. { $seq }
       *[other] { $kind }
    }
review-to = an { $who }
review-files = Mit Dateien: { $names }
review-rules = Regel: { $rules }.
review-gone = Der Text ist weg: er wurde gelöscht, oder seine Zeit war um.
review-note = Warum, für die Aufzeichnungen
review-decide = { $decision ->
        [REVIEW_DECISION_RELEASED] Freigeben
        [REVIEW_DECISION_REJECTED] Zurückhalten
       *[other] Gesehen
    }
review-decided = { $decision ->
        [REVIEW_DECISION_RELEASED] { $who } hat es freigegeben, { $time }.
        [REVIEW_DECISION_REJECTED] { $who } hat es zurückgehalten, { $time }.
       *[other] { $who } hat es gesehen, { $time }.
    }
show-talk = Gespräch zeigen

## Was der Server ablehnt
refused-review-unknown = Das steht nicht in Ihrer Warteschlange, oder es ist Ihnen nicht freigegeben.
refused-review-decided = Darüber hat schon jemand entschieden.
refused-collection-unknown = Diese Sammlung gibt es in diesem Fall nicht.

## Quarantäne
quarantine-text = Dateien, die niemand öffnen kann. Was sich nicht prüfen ließ, können Sie für alle öffnen, die die Nachricht sehen.
no-quarantine = Keine Datei ist geschlossen
quarantine-state = { $state ->
        [FILE_STATE_INFECTED] Virus
       *[other] Nicht prüfbar
    }
release-file = Öffnen …
release-file-text = Alle, die die Nachricht sehen, können die Datei dann öffnen, obwohl kein Scanner hineingesehen hat. Aufgezeichnet wird, dass Sie es waren, und warum.
release-why = Warum

## Isolation und Failover
audit-recovered = Nach einem Failover von den Datenträgern des Standorts wiederhergestellt. Ursprünglich gesendet: { $time }.
audit-failover = Nachrichten, die am Standort { $office } zwischen { $since } und { $until } geschrieben wurden, sind möglicherweise verloren.
audit-restored = Dieser Raum wurde am { $until } aus einer älteren Kopie wiederhergestellt. Später geschriebene Nachrichten sind möglicherweise verloren.
