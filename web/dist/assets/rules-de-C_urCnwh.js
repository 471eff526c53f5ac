var e=`rules-text = Das Regelwerk sagt, wer mit wem sprechen darf und was gesendet werden darf. Eine neue Fassung braucht eine zweite Zustimmung aus der Verwaltung.
rules-version = Fassung
rules-number = { $force ->
        [yes] Fassung { $version }, in Kraft
       *[no] Fassung { $version }
    }
rules-since = In Kraft seit dem { $day }.
rules-never = Vorgeschlagen, nicht in Kraft.
rules-book = Das Regelwerk
rules-as-text = Alles als Text
rules-changes = Was sich gegenüber den geltenden Regeln ändert:
rules-line = { $in ->
        [old] entfällt:
       *[new] neu:
    }
rules-edit = Ändern
rules-write = Regelwerk schreiben
rules-propose = Vorschlagen
rules-check = Wen würde es trennen?
rules-splits = { $rooms ->
        [0] Kein Raum und kein Gespräch würde jemanden verlieren
        [one] Ein Raum oder Gespräch würde Personen verlieren
       *[other] { $most ->
                [yes] { $rooms } Räume und Gespräche würden Personen verlieren, und weitere
               *[no] { $rooms } Räume und Gespräche würden Personen verlieren
            }
    }
rules-check-ended = Wessen Regeln sind entfallen?
rules-none-ended = In den letzten 30 Tagen hat niemand eine Gruppe oder Zone verlassen, für die eine Regel gilt.
rules-ended = { $people ->
        [one] Durch geänderte Gruppen oder Zonen gilt die Regel „{ $rule }“ für eine Person nicht mehr: { $names }
       *[other] Durch geänderte Gruppen oder Zonen gilt die Regel „{ $rule }“ für { $people } Personen nicht mehr, etwa { $names }
    }
rules-end = { $people ->
        [one] Die Regel „{ $rule }“ gälte für eine Person nicht mehr: { $names }
       *[other] Die Regel „{ $rule }“ gälte für { $people } Personen nicht mehr, etwa { $names }
    }
rules-leave = { $more ->
        [0] { $names } müssten gehen, von { $members }
       *[other] { $names } und { $more } weitere müssten gehen, von { $members }
    }
rules-parted = { $names } könnten nicht mehr miteinander sprechen

## Was angehalten wurde
stopped = Angehalten
stopped-what = { $what ->
        [leavers] { $who } würde { $talks } Personen auf einmal aussperren. Das sieht nach einem Irrtum aus, deshalb wird niemand mehr ausgesperrt
        [link] { $who } hat denselben Link in { $talks } Gespräche geschickt: { $host }
       *[text] { $who } hat denselben Text oder dieselbe Datei in { $talks } Gespräche geschickt
    }
stopped-when = Angehalten: { $since }. Endet von selbst: { $until }
stopped-release = Weiterlassen
cut-off = Abschneiden …
cut-off-person = { $name } abschneiden
cut-off-text = Binnen einer Sekunde enden alle Sitzungen und Tokens, und nichts Neues kommt herein, bis die Verwaltung wieder einlässt. Tun Sie das, wenn das Konto gestohlen wurde.
cut-off-why = Warum
cut-off-now = Überall abschneiden
cut-off-sent = { $messages ->
        [0] Abgeschnitten. Seit { $since } wurde nichts gesendet.
       *[other] Abgeschnitten. Gesendet seit { $since }: { $messages ->
                [one] eine Nachricht
               *[other] { $messages } Nachrichten
            } in { $talks ->
                [one] einem Gespräch.
               *[other] { $talks } Gesprächen.
            }
    }
cut-off-redact = Alles davon löschen
cut-off-redacted = Gelöscht: { $done } von { $all }.
leavers-release = Sie sind gegangen: aussperren

## Wer mit wem sprechen darf
sides = Wer mit wem sprechen darf
sides-hint = Wählen Sie ein Feld, um zu sehen, welche Regel das sagt.
sides-meeting = { $meeting ->
        [free] Ja
        [ask] Mit Genehmigung
        [never] Nie
       *[depends] Kommt darauf an
    }
sides-pair = { $one } und { $other }:
sides-why = { $meeting ->
        [free] Sie dürfen miteinander sprechen
        [ask] Sie dürfen miteinander sprechen, sobald das jemand genehmigt hat
       *[never] Sie dürfen nicht miteinander sprechen
    }
sides-rule = (Regel „{ $rule }“)

## Probe
rehearsal = Was es verhindert hätte
rehearsal-text = Das Regelwerk wird an dem erprobt, was zuletzt gesagt wurde, in den Räumen, wie sie jetzt sind. Weil das verrät, was gesagt wurde, zählt nur, was Sie für einen Fall lesen dürfen, und die Probe wird aufgezeichnet.
rehearsal-no-case = Sie haben noch keinen solchen Fall: Eröffnen Sie einen und geben Sie sich darin Einsicht, der eine zweite Person zustimmt.
rules-rehearse = Was hätte es verhindert?
rehearsal-case = Fall
rehearsal-reason = Warum
rehearsal-days = Tage zurück
rehearse = Erproben
rehearsal-sum = Erprobte Nachrichten: { $messages }. Von Personen, die ausgeschlossen gewesen wären: { $stopped }.
rehearsal-partial = Aus sehr lebhaften Räumen wurden die neuesten erprobt.
rehearsal-rule = { $answer ->
        [refuse] Wären abgelehnt worden
        [hold] Wären angehalten worden
        [ask] Hätten eine Rückfrage ausgelöst
       *[log] Wären vermerkt worden
    }: { $messages }.
rehearsal-room = Ausgeschlossen: { $names }. Ihre Nachrichten: { $stopped }. Nicht gelesen hätten sie: { $unread }.
`;export{e as default};