contact-name = Mit wem Sie sprechen möchten: der Name, mit dem die Person sich anmeldet
no-contacts = Keine Kontakte
no-contacts-text = Wo die Regeln Ihres Unternehmens einen genehmigten Kontakt verlangen, steht er hier.
contact-room = in { $room }
contact-some-room = in einem Raum
contact-by = Genehmigt von { $name }
contact-ask = { $who } möchte mit { $whom } sprechen
ask-state = { $state ->
        [ASK_STATE_OPEN] Wartet auf Antwort
        [ASK_STATE_ALLOWED] Genehmigt
       *[other] Abgelehnt
    }
bot = Bot
operator = Verwaltung
locked-out = Ausgesperrt
change-person = { $name } ändern
make-operator = In die Verwaltung aufnehmen …
take-operator = Aus der Verwaltung nehmen …
officer = Aufsicht
make-officer = In die Aufsicht aufnehmen …
take-officer = Aus der Aufsicht nehmen …
lock-out = Aussperren
lock-out-text = Alle Sitzungen von { $name } enden sofort, und nichts lässt die Person mehr ein, bis die Verwaltung es tut.
let-in = Wieder einlassen
invite-person = Jemanden einladen
invite-operator = Jemand anderes aus der Verwaltung muss zustimmen.
invite-link = Schicken Sie diesen Link. Er gilt einmal, sieben Tage lang. Wer ihn benutzt hat, steht bei den Personen.
make-link = Link anlegen
act-set-operator = { $operator ->
        [yes] { $who } möchte { $whom } in die Verwaltung aufnehmen
       *[no] { $who } möchte { $whom } aus der Verwaltung nehmen
    }
act-set-officer = { $officer ->
        [yes] { $who } möchte { $whom } in die Aufsicht aufnehmen
       *[no] { $who } möchte { $whom } aus der Aufsicht nehmen
    }
act-give-scope = { $who } möchte für einen Fall jemanden Nachrichten lesen lassen
act-lift-hold = { $who } möchte eine Sperre aufheben
act-keep-less = { $who } möchte Nachrichten nur noch { $days } Tage aufbewahren
act-look = Zeigen
act-put-up-book = { $who } möchte neue Regeln, wer mit wem sprechen darf: Fassung { $version }
act-reset-password = { $who } möchte einen Link, mit dem { $whom } ein anderes Passwort wählt. Wer ihn öffnet, liest, was { $whom } liest
act-end-tokens = { $who } möchte { $whom } noch einmal überall abmelden
act-lock-out = { $who } meldet, dass { $whom } das Unternehmen verlassen hat, und möchte das Konto sperren
act-change-sign-ins = { $who } möchte einen Tag lang ändern, unter welchen Namen sich Personen anmelden; wer den neuen Namen hat, kommt als diese Person herein
act-other = { $who } möchte etwas, das diese Seite noch nicht kennt
act-alone = Tritt von selbst in Kraft: { $time }
act-waits = Wartet auf eine zweite Zustimmung.
act-yes = Zustimmen
act-no = Ablehnen
act-take-back = Zurücknehmen
all-well = Alles in Ordnung
well-text = { $nodes ->
        [one] Der eine Knoten antwortet
       *[other] { $nodes } Knoten antworten
    }, und alle { $shards } Shards haben einen Leader.
worries = { $worries ->
        [one] Eine Sache braucht einen Blick
       *[other] { $worries } Sachen brauchen einen Blick
    }
worry-unconfirmed = Kein Leader des Cluster-Shards antwortet. Dies kann ein früherer Stand sein.
worry-away = { $name } antwortet nicht.
worry-leaderless = Ohne Leader: { $shards }. Ihre Räume nehmen jetzt keine Nachrichten an.
worry-behind = Eine Replik hinkt nach: { $shards }.
worry-clock = Die Uhr von { $name } geht um { $seconds } s falsch.
worry-releases = Knoten laufen mit verschiedenen Versionen: { $releases }.
node-state = Zustand
node = { $state ->
        [NODE_STATE_ACTIVE] Aktiv
        [NODE_STATE_STANDBY] In Bereitschaft
        [NODE_STATE_DECOMMISSIONING] Gibt seine Daten ab
        [away] Antwortet nicht
       *[other] Unbekannt
    }
leads = Leitet
leads-of = { $leaders } von { $voters } Shards
release = Version
disk = Platte
disk-free = { $size } frei
worry-disk = Auf der Platte von { $name } sind noch { $size } frei. Unter einem halben Gigabyte nimmt er keine Nachrichten mehr an.
feature-level = Formatstand
cluster-id = Cluster
act-keep-at-least = { $who } möchte ändern, wie lange Nachrichten aufbewahrt werden müssen
act-erase-early = { $who } möchte Nachrichten endgültig löschen, die noch aufbewahrt werden müssen
act-believe-time = { $who } sagt, dass die Uhren richtig gehen
act-rescue = { $who } will den Standort { $site } endgültig aufgeben und mit den Kopien außerhalb weitermachen. Was nur dieser Standort hat, geht verloren. { $gone ->
    [yes] Das gilt sofort, und ist nur richtig, wenn seine Rechner sicher zerstört oder abgeschaltet sind.
   *[no] Das geschieht, sobald der Standort nicht mehr allein weiterarbeiten kann.
  }
act-set-office = { $who } will den Standort { $site } einrichten. Shards dort: { $shards }, jeder mit { $voters } Stimmen vor Ort. Stunden, die er allein weiterarbeitet: { $alone }, mit Anmeldung: { $signIn }. { $beyond ->
    [yes] Eine Nachricht gilt als gesendet, sobald es außerhalb eine Kopie gibt.
   *[no] Eine Nachricht gilt auch ohne Kopie außerhalb als gesendet.
  } { $copies ->
    [yes] Der Standort hat Kopien aller Shards.
   *[no] Der Standort bekommt keine Kopien anderer Shards.
  }

## Was ansteht
waits-not-yours = Diese Seite ist für Verwaltung und Aufsicht
nothing-waits = Für Sie steht nichts an.
waits-acts = Jemand Zweites muss zustimmen
waits-contacts = Jemand bittet um einen Kontakt
waits-files = Dateien, in die kein Scanner sehen kann
waits-files-all = Öffnen oder geschlossen lassen
waits-held = Für die Prüfung
waits-held-count = { $messages ->
        [one] Eine Nachricht wartet, bis jemand sie prüft und durchlässt
       *[other] { $messages } Nachrichten warten, bis jemand sie prüft und durchlässt
    }
waits-passed-count = { $messages ->
        [one] Eine Nachricht ist zugestellt und noch zu prüfen
       *[other] { $messages } Nachrichten sind zugestellt und noch zu prüfen
    }
waits-oldest = Die älteste wurde am { $time } geschrieben.
waits-reviews = Zu den Prüfungen
unreviewed = { $people ->
        [one] Niemand könnte freigeben, was die Regel „{ $rule }“ von einer Person zurückhält: { $names }.
       *[other] Niemand könnte freigeben, was die Regel „{ $rule }“ von { $people } Personen zurückhält, etwa { $names }.
    }
unreviewed-cases = Jemanden prüfen lassen
worry-time = Die meisten Uhren sind gesprungen. Bis ihre Zeit gilt, wird nichts nach seinem Alter gelöscht.
worry-search = Die Suche antwortet nicht.
worry-search-behind = Die Suche hinkt nach: Was nach { $time } gesagt wurde, findet sie noch nicht.
refused-no-book = Es gibt noch kein Regelwerk: Schreiben Sie zuerst eines unter „Regeln“.

## Kontakte
contact-nobody = Niemand meldet sich als „{ $name }“ an.
contact-choose = Wählen, wer gemeint ist
contact-who = Mit wem möchte { $who } sprechen?
contact-until = Ende ändern
contact-last-day = Der letzte Tag

## Bots ohne Besitzer
ownerless = Bots, deren Besitzer gegangen ist
ownerless-text = Er gehörte { $name }. Er schreibt weiter und liest nichts.
ownerless-give = Besitzer wählen
ownerless-whose = Wem gehört { $name } von jetzt an?

## Wohin Personen gehören
zone = { $zone ->
        [dmz] Kundendienst
        [outside] Kunden und Partner
       *[inside] Eigene Personen
    }
zone-text = { $zone ->
        [dmz] Auch eigene Personen; Regeln können eigens von ihnen sprechen.
        [outside] Sehen die Personen und Räume, die ihnen geöffnet wurden, und sonst niemanden.
       *[inside] Finden alle, von denen keine Regel sie trennt.
    }
zone-where = Gehört zu
zone-of = Wohin { $name } gehört
zone-ended-rules = Diese Regeln sprechen nicht mehr von { $name }:
zone-new-rules = Diese Regeln sprechen ab jetzt von { $name }:
change-zone = Zugehörigkeit ändern …
guests-at = Adresse, an der sie sich anmelden
guests-at-text = Die eines Routers der DMZ: Kein anderer lässt sie ein.
all-people = Alle
only-guests = Kunden und Partner
no-guests = Hier gibt es keine Kunden und Partner
guest-ends = { $end ->
        [none] Kein genehmigter Kontakt
        [open] Darf ohne Ende mit jemandem hier sprechen
       *[day] Darf bis { $day } mit jemandem hier sprechen
    }

## Speicher
storage = Was der Speicher kosten wird
storage-measure = Messen
storage-years = Jahre
storage-price = Preis für ein GB im Monat
storage-indexes = Suchindexe
storage-backups = Volle Sicherungen
storage-column = { $column ->
        [stored] Was gespeichert ist
        [now] Jetzt
        [year] Dazu im Jahr
        [after] { $years ->
                [one] Nach einem Jahr
               *[other] Nach { $years } Jahren
            }
       *[cost] Kosten bis dahin
    }
storage-part = { $name ->
        [record] Die Aufzeichnungen, auf allen Platten
        [search] Suchindexe
        [files] Dateien
        [backups] Sicherungen, mit einer Kopie der Dateien
       *[all] Zusammen
    }
storage-without-files = Dateien fehlen darin und sind oft der größte Teil: { $why }
storage-text = { $days ->
        [0] Wenn es weitergeht wie heute.
        [one] Wenn es weitergeht wie am letzten Tag.
       *[other] Wenn es weitergeht wie in den letzten { $days } Tagen.
    } Niemand weiß, wie viele Menschen es sein werden und was die Aufbewahrungsfristen löschen.
storage-young = Eine Woche oder mehr wäre aussagekräftiger.

## Konten, die enden
account-until = Bis { $day }
change-account-end = Ende des Kontos ändern…
account-end-of = Bis wann { $name } Zugang hat
account-last-day = Letzter Tag des Kontos
account-last-day-text = Danach ist es gesperrt. Ohne einen Tag endet es nicht.

## Was im Hintergrund arbeitet
workers = Im Hintergrund
worker = { $kind ->
        [scan] Virenscanner
        [search] Suchindex
        [backup] Sicherungen
        [files] Dateiablage
       *[other] { $name }
    }
worker-moved = { $kind ->
        [backup] Die neueste: { $time }.
       *[other] Auf dem Laufenden.
    }
worker-stands = Arbeit wartet seit: { $time }.
worker-missing = { $kind ->
        [backup] Kein Zeitplan hat sich hier gemeldet. Falls kein eigener Job sichert, ginge bei einem Unglück alles verloren.
        [scan] Keiner hat sich hier gemeldet. Dateien warten auf einen, außer der Cluster lässt sie ungeprüft öffnen.
       *[other] Keiner hat sich hier gemeldet.
    }
worry-missing = { $kind ->
        [backup] Kein Zeitplan für Sicherungen hat sich gemeldet.
        [scan] Kein Virenscanner hat sich gemeldet.
       *[other] Kein Suchindex hat sich gemeldet.
    }
worry-worker = { $kind ->
        [scan] Der Virenscanner kommt nicht weiter, neue Dateien lassen sich nicht öffnen. Seit: { $time }.
        [search] Der Suchindex { $name } kommt nicht weiter. Seit: { $time }.
        [backup] Was gesagt wurde, ist in keiner Sicherung von { $name }. Seit: { $time }.
       *[other] Der Dienst { $name } kommt nicht weiter. Seit: { $time }.
    }

## Isolation und Failover
failover-loss = { $since ->
        [unknown] Nachrichten, die am Standort { $office } zwischen dem letzten Kontakt und dem Failover geschrieben wurden, können verloren gehen.
       *[other] Nachrichten, die am Standort { $office } zwischen { $since } und dem Failover geschrieben wurden, können verloren gehen.
    }
strict-on = Der strikte Modus wird eingeschaltet: Solange der Standort isoliert ist, nimmt er keine Nachrichten an.
strict-off = Der strikte Modus wird ausgeschaltet: Der Standort nimmt auch isoliert Nachrichten an. Wird er zerstört, können sie verloren gehen.
