var e=`rules-text = Die Richtlinie legt fest, wer wem schreiben und was gesendet werden darf. Eine neue Version muss ein zweiter Operator genehmigen.
rules-version = Version
rules-number = { $force ->
        [yes] Version { $version } (aktiv)
       *[no] Version { $version }
    }
rules-since = Aktiv seit dem { $day }.
rules-never = Vorgeschlagen, nicht aktiv.
rules-book = Text der Richtlinie
rules-as-text = Vollständigen Text anzeigen
rules-changes = Änderungen gegenüber der aktiven Richtlinie:
rules-line = { $in ->
        [old] entfernt:
       *[new] hinzugefügt:
    }
rules-edit = Bearbeiten
rules-write = Richtlinie erstellen
rules-propose = Zur Genehmigung einreichen
rules-check = Auswirkungen prüfen
rules-splits = { $rooms ->
        [0] Keine Unterhaltung würde Mitglieder verlieren
        [one] 1 Unterhaltung würde Mitglieder verlieren
       *[other] { $most ->
                [yes] Mindestens { $rooms } Unterhaltungen würden Mitglieder verlieren
               *[no] { $rooms } Unterhaltungen würden Mitglieder verlieren
            }
    }
rules-check-ended = Nicht mehr erfasste Benutzer anzeigen
rules-none-ended = In den letzten 30 Tagen hat niemand eine Gruppe oder Zone verlassen, für die eine Regel gilt.
rules-ended = { $people ->
        [one] Nach einem Gruppen- oder Zonenwechsel gilt die Regel „{ $rule }“ für 1 Benutzer nicht mehr: { $names }
       *[other] Nach Gruppen- oder Zonenwechseln gilt die Regel „{ $rule }“ für { $people } Benutzer nicht mehr, darunter { $names }
    }
rules-end = { $people ->
        [one] Die Regel „{ $rule }“ würde für 1 Benutzer nicht mehr gelten: { $names }
       *[other] Die Regel „{ $rule }“ würde für { $people } Benutzer nicht mehr gelten, darunter { $names }
    }
rules-leave = { $more ->
        [0] Von { $members } Mitgliedern würden entfernt: { $names }
       *[other] Von { $members } Mitgliedern würden entfernt: { $names } und { $more } weitere
    }
rules-parted = { $names } könnten einander nicht mehr schreiben

## Blockierte Aktivitäten
stopped = Blockierte Aktivitäten
stopped-what = { $what ->
        [leavers] { $who } wollte { $talks } Benutzer auf einmal deaktivieren. Da dies ein Fehler sein könnte, sind weitere Deaktivierungen pausiert
        [link] { $who } hat denselben Link an { $talks } Unterhaltungen gesendet: { $host }
       *[text] { $who } hat denselben Text oder dieselbe Datei an { $talks } Unterhaltungen gesendet
    }
stopped-when = Blockiert seit { $since }. Endet automatisch: { $until }
stopped-release = Freigeben
cut-off = Sperren …
cut-off-person = { $name } sperren
cut-off-text = Sperren Sie das Konto, wenn es kompromittiert wurde. Alle Sitzungen und Tokens werden innerhalb einer Sekunde widerrufen. Eine Anmeldung ist erst wieder möglich, wenn ein Operator das Konto reaktiviert.
cut-off-why = Grund
cut-off-now = Konto sperren
cut-off-sent = { $messages ->
        [0] Konto gesperrt. Seit { $since } wurden keine Nachrichten gesendet.
       *[other] Konto gesperrt. Gesendet seit { $since }: { $messages ->
                [one] eine Nachricht
               *[other] { $messages } Nachrichten
            } in { $talks ->
                [one] einer Unterhaltung.
               *[other] { $talks } Unterhaltungen.
            }
    }
cut-off-redact = Diese Nachrichten löschen
cut-off-redacted = Gelöscht: { $done } von { $all }.
leavers-release = Diese Benutzer deaktivieren

## Übersicht
sides = Wer wem schreiben darf
sides-hint = Wählen Sie eine Zelle, um die zugehörige Regel zu sehen.
sides-meeting = { $meeting ->
        [free] Erlaubt
        [ask] Mit Genehmigung
        [never] Blockiert
       *[depends] Unterschiedlich
    }
sides-pair = { $one } und { $other }:
sides-why = { $meeting ->
        [free] Nachrichten sind erlaubt
        [ask] Nachrichten erfordern eine Genehmigung
       *[never] Nachrichten sind blockiert
    }
sides-rule = (Regel „{ $rule }“)

## Testlauf
rehearsal = Testlauf der Richtlinie
rehearsal-text = Ein Testlauf prüft die Richtlinie anhand der jüngsten Nachrichten und der aktuellen Mitgliedschaften. Da die Ergebnisse Rückschlüsse auf Inhalte erlauben, wird er protokolliert und umfasst nur Nachrichten, auf die Sie für einen Fall Zugriff haben.
rehearsal-no-case = Sie benötigen zuerst einen Fall. Eröffnen Sie einen und beantragen Sie Zugriff, den eine zweite Person genehmigen muss.
rules-rehearse = Testlauf
rehearsal-case = Fall
rehearsal-reason = Grund
rehearsal-days = Zeitraum in Tagen
rehearse = Testlauf starten
rehearsal-sum = Geprüfte Nachrichten: { $messages }. Davon von Benutzern, die ausgeschlossen worden wären: { $stopped }.
rehearsal-partial = In sehr aktiven Räumen wurden nur die neuesten Nachrichten geprüft.
rehearsal-rule = { $answer ->
        [refuse] Wären blockiert worden
        [hold] Wären zurückgehalten worden
        [ask] Hätten eine Rückfrage ausgelöst
       *[log] Wären protokolliert worden
    }: { $messages }.
rehearsal-room = Ausgeschlossene Benutzer: { $more ->
        [0] { $names }
       *[other] { $names } und { $more } weitere
    }. Von ihnen gesendete Nachrichten: { $stopped }. Nachrichten, die sie nicht erhalten hätten: { $unread }.

## Webhook-Ziele
targets = Webhook-Ziele
targets-text = Ausgehende Webhooks und Slash-Befehle können Nachrichten nur an diese Hosts senden. Die Regeln für externe Benutzer gelten auch für externe Ziele.
preview-hosts = Linkvorschauen
preview-hosts-text = Links zu diesen Hosts erhalten eine Vorschau. Der Server ruft jeden Link beim Senden der Nachricht ab, sodass der Host den Link erfährt.
target-internal = Intern
target-https = Nur HTTPS
target-http = HTTPS oder unverschlüsseltes HTTP
target-networks = Erlaubte Netze: { $networks }
`;export{e as default};