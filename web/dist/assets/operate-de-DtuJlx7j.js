var e=`contact-name = Benutzername der Person, der Sie schreiben möchten
no-contacts = Keine Kontakte
no-contacts-text = Wenn ein Kontakt laut Unternehmensrichtlinie genehmigt werden muss, erscheinen hier Ihre Anfragen und genehmigten Kontakte.
contact-room = in { $room }
contact-some-room = in einem Raum
contact-by = Genehmigt von { $name }
contact-ask = { $who } möchte { $whom } schreiben
ask-state = { $state ->
        [ASK_STATE_OPEN] Ausstehend
        [ASK_STATE_ALLOWED] Genehmigt
       *[other] Abgelehnt
    }
operator = Operator
locked-out = Deaktiviert
change-person = { $name } verwalten
make-operator = Rolle „Operator“ zuweisen …
take-operator = Rolle „Operator“ entziehen …
officer = Records Officer
make-officer = Rolle „Records Officer“ zuweisen …
take-officer = Rolle „Records Officer“ entziehen …
lock-out = Deaktivieren
offboard = Offboarding durchführen
offboard-title = Offboarding für { $name } durchführen?
offboarded = { $name } ist deaktiviert, und das Offboarding ist als Audit-Ereignis erfasst.
offboard-incomplete = Diese Liste ist unvollständig. Die Deaktivierung gilt auch für die übrigen Einträge.
offboard-item = { $kind ->
        [SESSION] Browsersitzung
        [TOKEN] Token
        [SIGN_IN_METHODS] Anmeldemethoden
        [INVITATION] Einladung
        [PUSH_SUBSCRIPTIONS] Push-Abonnements
        [SCHEDULED_MESSAGES] Geplante Nachrichten
        [BOT] Bot
        [GUEST_BOT] Bot eines Gasts
        [DIRECTORY_TOKEN] SCIM-Token
        [INCOMING_WEBHOOK] Eingehender Webhook
        [OUTGOING_WEBHOOK] Ausgehender Webhook
        [OWNED_ROOM] Raum ohne weiteren Besitzer
        [ROLE] Rollen als Operator oder Records Officer
        [INVITED_GUEST] Eingeladener Gast
       *[MEMBERSHIPS] Raummitgliedschaften
    }
offboard-effect = { $kind ->
        [SESSION] Wird widerrufen.
        [TOKEN] Wird widerrufen.
        [SIGN_IN_METHODS] Werden abgelehnt, solange das Konto deaktiviert ist.
        [INVITATION] Wird widerrufen.
        [PUSH_SUBSCRIPTIONS] Werden gelöscht.
        [SCHEDULED_MESSAGES] Werden nicht gesendet.
        [BOT] Kann nur posten, bis er einen neuen Besitzer und neue Tokens hat.
        [GUEST_BOT] Funktioniert nicht mehr.
        [DIRECTORY_TOKEN] Funktioniert weiter. Ersetzen und widerrufen Sie es.
        [INCOMING_WEBHOOK] Postet weiter, bis ein Raumbesitzer ihn übernimmt oder widerruft.
        [OUTGOING_WEBHOOK] Erhält nichts, bis ein Raumbesitzer ihn übernimmt.
        [OWNED_ROOM] Bleibt bestehen. Ein Operator kann einen neuen Besitzer bestimmen.
        [ROLE] Verhindern die Deaktivierung. Entziehen Sie sie zuerst.
        [INVITED_GUEST] Behält den Zugriff.
       *[MEMBERSHIPS] Gewähren keinen Zugriff mehr. Die Nachrichten bleiben erhalten.
    }
lock-out-text = { $name } wird sofort überall abgemeldet und kann sich erst wieder anmelden, wenn ein Operator das Konto reaktiviert.
let-in = Reaktivieren
people-pending = Einladung ausstehend
people-sponsor = Sponsor: { $name }
bulk-invite = Per E-Mail einladen
bulk-invite-text = Jede Adresse erhält ein Mitarbeiterkonto und eine E-Mail mit einem Link zur Einrichtung. Der Digest-Worker versendet die E-Mails und muss deshalb laufen.
bulk-invite-addresses = E-Mail-Adressen
bulk-invite-example =
    anna@example.com
    Bernd Meyer <bernd@example.com>
    Carla Ruiz; carla@example.com
bulk-invite-formats = Geben Sie pro Zeile eine Person ein. Sie können Namen und Adressen auch als zwei Spalten aus einer Tabelle oder CSV-Datei einfügen.
bulk-invite-repeats = { $lines ->
        [one] 1 Zeile wiederholt eine Adresse.
       *[other] { $lines } Zeilen wiederholen eine Adresse.
    } Jede Adresse wird einmal eingeladen.
bulk-invite-skipped = Übersprungene Zeilen
bulk-invite-bad = { $lines ->
        [one] 1 Zeile ist fehlerhaft und wird übersprungen, wenn Sie sie nicht korrigieren.
       *[other] { $lines } Zeilen sind fehlerhaft und werden übersprungen, wenn Sie sie nicht korrigieren.
    }
bulk-invite-problem = Zeile { $number }: { $problem ->
        [several] Schreiben Sie jede Adresse in eine eigene Zeile.
        [columns] Verwenden Sie höchstens zwei Spalten, für Name und Adresse.
        [quotes] Ein Anführungszeichen ist nicht geschlossen.
       *[address] Es wurde keine gültige E-Mail-Adresse gefunden.
    }
bulk-invite-send = { $people ->
        [0] Einladungen senden
        [one] 1 Einladung senden
       *[other] { $people } Einladungen senden
    }
bulk-invite-progress = { $done } von { $all } Adressen verarbeitet. Lassen Sie diesen Tab geöffnet.
bulk-invite-summary = Eingeladen: { $invited }. Konto bereits vorhanden: { $existing }. Nicht eingeladen: { $unsent }.
bulk-invite-results = Ergebnisse
bulk-invite-state = { $state ->
        [invited] Eingeladen
        [exists] Hat bereits ein Konto
        [deactivated] Hat bereits ein Konto, das deaktiviert ist
        [failed] Fehlgeschlagen: { $fault }
        [stopped] Nicht gesendet
       *[waiting] Wartet
    }
bulk-invite-worker = Der Digest-Worker versendet die E-Mails. Falls sie nicht ankommen, prüfen Sie, ob er läuft und Ihren Mailserver erreicht.
bulk-invite-stop = Anhalten
bulk-invite-retry-all = Alle erneut versuchen
bulk-invite-edit = Übrige Zeilen bearbeiten
bulk-invite-done = Fertig
invite-person = Benutzer einladen
invite-operator = Erfordert die Genehmigung eines weiteren Operators.
invite-link = Senden Sie diesen Link an die eingeladene Person. Er kann einmal verwendet werden und gilt sieben Tage. Nach der Annahme erscheint die Person in der Liste.
make-link = Link erstellen
act-set-operator = { $operator ->
        [yes] { $who } möchte { $whom } die Rolle „Operator“ zuweisen
       *[no] { $who } möchte { $whom } die Rolle „Operator“ entziehen
    }
act-set-officer = { $officer ->
        [yes] { $who } möchte { $whom } die Rolle „Records Officer“ zuweisen
       *[no] { $who } möchte { $whom } die Rolle „Records Officer“ entziehen
    }
act-give-scope = { $who } möchte einem Auditor für einen Fall Zugriff auf Nachrichten gewähren
act-lift-hold = { $who } möchte eine Löschsperre aufheben
act-keep-less = { $who } möchte die Aufbewahrungsfrist auf { $days } Tage verkürzen
act-look = Details anzeigen
act-put-up-book = { $who } möchte Version { $version } der Richtlinie aktivieren
act-reset-password = { $who } möchte einen Link zum Zurücksetzen des Passworts von { $whom }. Wer den Link hat, kann sich als { $whom } anmelden und die Nachrichten des Kontos lesen
act-end-tokens = { $who } möchte { $whom } erneut überall abmelden
act-lock-out = { $who } meldet, dass { $whom } das Unternehmen verlassen hat, und möchte das Konto deaktivieren
act-change-sign-ins = { $who } möchte einen Tag lang Anmeldenamen ändern dürfen. Wer sich mit einem neuen Namen anmeldet, erhält Zugriff auf das zugehörige Konto
act-other = { $who } hat einen Antrag gestellt, den diese Version des Webclients nicht anzeigen kann
act-alone = Tritt automatisch in Kraft: { $time }
act-waits = Wartet auf eine zweite Genehmigung.
act-yes = Genehmigen
act-no = Ablehnen
act-take-back = Zurückziehen
health = { $state ->
        [bad] { $problems ->
            [one] 1 Problem erkannt
           *[other] { $problems } Probleme erkannt
        }
        [caution] { $warnings ->
            [one] Der Cluster läuft, mit 1 Warnung
           *[other] Der Cluster läuft, mit { $warnings } Warnungen
        }
       *[good] Der Cluster läuft fehlerfrei
    }
health-warning = Warnung: { $text }
health-unknown = Der Cluster wird geprüft …
well-text = { $nodes ->
        [one] 1 Knoten ist erreichbar
       *[other] { $nodes } Knoten sind erreichbar
    }, und alle { $shards } Shards haben einen Leader.
worry-status = Der Status des Clusters konnte nicht geladen werden, daher sind diese Angaben möglicherweise veraltet. Ein neuer Versuch folgt.
worry-unconfirmed = Der Meta-Shard hat keinen erreichbaren Leader. Dieser Status ist möglicherweise veraltet.
worry-away = { $name } ist nicht erreichbar.
worry-leaderless = Shards ohne Leader: { $shards }. Räume auf diesen Shards nehmen keine Nachrichten an.
worry-behind = Shards mit Replikationsrückstand: { $shards }.
worry-clock = Die Uhr auf { $name } weicht um { $seconds } s ab.
worry-releases = Knoten laufen mit verschiedenen Versionen: { $releases }.
node-state = Status
node = { $state ->
        [NODE_STATE_ACTIVE] Aktiv
        [NODE_STATE_STANDBY] Standby
        [NODE_STATE_DECOMMISSIONING] Wird stillgelegt
        [away] Nicht erreichbar
       *[other] Unbekannt
    }
leads = Leader für
leads-of = { $leaders } von { $voters } Shards
release = Version
disk = Speicher
disk-free = { $size } frei
worry-archive = { $name } kann den archivierten Verlauf nicht lesen: { $why }
worry-disk = Auf { $name } sind noch { $size } frei. Unter 0,5 GB nimmt der Knoten keine Nachrichten mehr an.
feature-level = Feature-Level
cluster-id = Cluster-ID
act-keep-at-least = { $who } möchte die Mindestaufbewahrungsfrist ändern
act-erase-early = { $who } möchte Nachrichten vor Ablauf der Mindestaufbewahrungsfrist endgültig löschen
act-believe-time = { $who } möchte bestätigen, dass die Uhren der Knoten richtig gehen
act-import = { $who } möchte einen Verlauf aus { $source ->
    [slack] Slack
    [mattermost] Mattermost
   *[other] { $source }
  } importieren. Ein Import fügt Nachrichten im Namen anderer Benutzer hinzu. Er kann auch Mitglieder früherer Importe ändern und deren Nachrichten löschen.
act-withdraw-import = { $who } möchte Import { $number } zurücknehmen. Die Nachrichten, Dateien, Reaktionen und Themen, die er hinzugefügt hat, werden endgültig gelöscht.
withdrawal-effects = Die von ihm hinzugefügten Mitglieder werden entfernt, außer aus Räumen, die er erstellt hat und in denen Benutzer geschrieben haben. Nachrichten unter einem Legal Hold oder einer Mindestaufbewahrungsfrist bleiben nur für Auditoren erhalten. Läuft der Import noch, beendet ihn die Genehmigung.
import-file = Datei
import-workspace = Workspace
import-sha256 = SHA-256
import-mapping = SHA-256 der Zuordnung
import-matched = Zugeordnete Benutzer
import-unmatched = Gesperrte Konten
import-rooms = Räume
import-messages = Nachrichten
import-files = Dateien
import-first = Älteste Nachricht
import-last = Neueste Nachricht
imported-author = Importierter Autor
act-rescue = { $who } möchte ein Failover des Standorts { $site } auf seine externen Replikate erzwingen. Seine Knoten können dem Cluster nie wieder beitreten, und nur dort gespeicherte Daten gehen verloren. { $gone ->
    [yes] Das Failover beginnt sofort. Genehmigen Sie es nur, wenn die Server des Standorts sicher zerstört oder abgeschaltet sind.
   *[no] Das Failover beginnt, nachdem die Lease des Standorts abgelaufen ist.
  }
act-remove-office = { $who } möchte den geschlossenen Standort { $site } entfernen.
act-shard-home = { $who } möchte { $site } zum Heimatstandort von Shard { $shard } machen.
act-shard-spread = { $who } möchte den Heimatstandort von Shard { $shard } aufheben.
act-shard-add-site = { $who } möchte erlauben, den standortgebundenen Shard { $shard } auch in { $site } zu speichern.
act-shard-remove-site = { $who } möchte den standortgebundenen Shard { $shard } nicht mehr in { $site } speichern.
act-shard-unconfine = { $who } möchte erlauben, den standortgebundenen Shard { $shard } an allen Standorten zu speichern. Das lässt sich nicht rückgängig machen.
act-shard-lost = { $who } möchte Shard { $shard } für verloren erklären. Ist kein Replikat erhalten, startet er ohne seine Räume und sein Audit-Log neu. { $unconfine ->
    [yes] Haben seine Standorte keinen Knoten mehr, darf er danach an jedem Standort gespeichert werden.
   *[no] Seine Standorte ändern sich nicht.
  }
act-set-office = { $who } möchte den Standort { $site } konfigurieren. Eigene Shards: { $shards }, mit je { $voters } stimmberechtigten Replikaten vor Ort. Isoliert arbeitet der Standort { $alone } Std. weiter und erlaubt { $signIn } Std. lang Anmeldungen. { $beyond ->
    [yes] Nachrichten werden bestätigt, sobald sie ein externes Replikat erreicht haben.
   *[no] Nachrichten werden bestätigt, ohne auf ein externes Replikat zu warten.
  } { $copies ->
    [yes] Der Standort speichert Replikate aller Shards.
   *[no] Der Standort erhält keine Replikate anderer Shards.
  }

## Offene Aufgaben
waits-not-yours = Diese Seite ist Operatoren und Records Officers vorbehalten
nothing-waits = Keine Anträge warten auf Ihre Entscheidung.
waits-acts = Genehmigungsanträge
waits-contacts = Kontaktanfragen
waits-files = Nicht prüfbare Dateien
waits-files-all = Quarantäne öffnen
waits-held = Ausstehende Prüfungen
waits-held-count = { $messages ->
        [one] 1 Nachricht wird zur Prüfung zurückgehalten
       *[other] { $messages } Nachrichten werden zur Prüfung zurückgehalten
    }
waits-passed-count = { $messages ->
        [one] 1 zugestellte Nachricht muss geprüft werden
       *[other] { $messages } zugestellte Nachrichten müssen geprüft werden
    }
waits-oldest = Älteste Nachricht: { $time }.
waits-reviews = Zu den Prüfungen
unreviewed = { $people ->
        [one] Für 1 Benutzer fehlt ein Prüfer, der von der Regel „{ $rule }“ zurückgehaltene Nachrichten freigeben kann: { $names }.
       *[other] Für { $people } Benutzer fehlt ein Prüfer, der von der Regel „{ $rule }“ zurückgehaltene Nachrichten freigeben kann, darunter { $names }.
    }
unreviewed-cases = Prüfer zuweisen
worry-time = Zeitsprung auf den meisten Knoten erkannt. Die fristgerechte Löschung pausiert, bis die Uhrzeit bestätigt ist.
worry-search = Die Suche ist nicht verfügbar.
worry-search-behind = Der Suchindex ist im Rückstand. Nachrichten nach { $time } werden noch nicht gefunden.
refused-no-book = Es ist noch keine Richtlinie aktiv. Erstellen Sie zuerst eine unter „Richtlinie“.

## Kontakte
contact-nobody = Es gibt kein Konto mit dem Benutzernamen „{ $name }“.
contact-choose = Benutzer auswählen
contact-who = Wem möchte { $who } schreiben?
contact-until = Ablaufdatum ändern
contact-last-day = Gültig bis

## Bots ohne Besitzer
ownerless = Bots ohne Besitzer
ownerless-text = Bisheriger Besitzer: { $name }. Der Bot kann weiterhin posten, aber keine Nachrichten lesen. Ein Besitzerwechsel widerruft seine Tokens.
ownerless-give = Besitzer zuweisen
ownerless-whose = Neuen Besitzer für { $name } auswählen

## Zonen
zone = { $zone ->
        [dmz] Kundendienst
        [outside] Kunden und Partner
       *[inside] Interne Benutzer
    }
zone-text = { $zone ->
        [dmz] Beschäftigte, für die eigene Regeln gelten können.
        [outside] Sehen nur die Personen und Räume, die für sie freigegeben wurden.
       *[inside] Können alle Personen finden, sofern die Richtlinie es erlaubt.
    }
zone-where = Zone
zone-of = Zone für { $name } ändern
zone-ended-rules = Diese Regeln gelten nicht mehr für { $name }:
zone-new-rules = Diese Regeln gelten jetzt für { $name }:
change-zone = Zone ändern …
guests-at = Anmelde-URL
guests-at-text = Geben Sie die URL eines DMZ-Routers ein. Über andere Router können sich externe Benutzer nicht anmelden.
all-people = Alle Benutzer
only-guests = Kunden und Partner
no-guests = Keine Kunden oder Partner
guest-ends = { $end ->
        [none] Kein genehmigter Kontakt
        [open] Unbefristet genehmigter Kontakt
       *[day] Genehmigter Kontakt bis { $day }
    }

## Speicher
storage = Prognose der Speicherkosten
storage-measure = Berechnen
storage-years = Jahre
storage-price = Preis pro GB und Monat
storage-indexes = Suchindexe
storage-backups = Vollsicherungen
storage-stores = Archivspeicher
storage-column = { $column ->
        [stored] Daten
        [now] Jetzt
        [year] Zuwachs pro Jahr
        [after] { $years ->
                [one] Nach einem Jahr
               *[other] Nach { $years } Jahren
            }
       *[cost] Gesamtkosten
    }
storage-part = { $name ->
        [record] Audit-Log (alle Replikate)
        [search] Suchindexe
        [archive] Archivierter Verlauf (alle Speicher)
        [files] Dateien
        [backups] Sicherungen (mit Dateien)
       *[all] Gesamt
    }
storage-without-files = Die Prognose enthält keine Dateien, die oft den meisten Platz belegen: { $why }
storage-text = { $days ->
        [0] Basiert auf der heutigen Nutzung.
        [one] Basiert auf der Nutzung des letzten Tages.
       *[other] Basiert auf der Nutzung der letzten { $days } Tage.
    } Aufbewahrungsfristen und Änderungen der Benutzerzahl sind nicht berücksichtigt.
storage-young = Mit Daten aus mindestens einer Woche wird die Prognose zuverlässiger.

## Ablauf von Konten
account-until = Bis { $day }
change-account-end = Ablaufdatum ändern …
account-end-of = Ablaufdatum für { $name }
account-last-day = Konto gültig bis
account-last-day-text = Nach diesem Datum wird das Konto deaktiviert. Ohne Datum gilt es unbefristet.

## Hintergrunddienste
workers = Hintergrunddienste
worker = { $kind ->
        [scan] Virenscanner
        [search] Suchindex
        [backup] Sicherungen
        [files] Dateispeicher
       *[other] { $name }
    }
worker-moved = { $kind ->
        [backup] Letzte Sicherung: { $time }.
       *[other] Auf dem aktuellen Stand.
    }
worker-stands = Kein Fortschritt seit { $time }.
worker-missing = { $kind ->
        [backup] Kein Sicherungszeitplan erkannt. Wenn Sie nicht anderweitig sichern, können bei einem Totalausfall alle Nachrichten verloren gehen.
        [scan] Nicht erkannt. Dateien können nur geöffnet werden, wenn der Cluster ungeprüfte Dateien zulässt.
       *[other] Nicht erkannt.
    }
worry-missing = { $kind ->
        [backup] Kein Sicherungszeitplan erkannt.
        [scan] Kein Virenscanner erkannt.
       *[other] Kein Suchindex erkannt.
    }
worry-worker = { $kind ->
        [scan] Der Virenscanner hängt seit { $time }. Neue Dateien können nicht geöffnet werden.
        [search] Der Suchindex { $name } hängt seit { $time }.
        [backup] Der Sicherungszeitplan { $name } hat seit { $time } keine neuen Nachrichten gesichert.
       *[other] Der Dienst { $name } hängt seit { $time }.
    }

## Isolation und Failover
failover-loss = { $since ->
        [unknown] Nachrichten, die am Standort { $office } zwischen dem letzten Kontakt und dem Failover geschrieben wurden, können verloren gehen.
       *[other] Nachrichten, die am Standort { $office } zwischen { $since } und dem Failover geschrieben wurden, können verloren gehen.
    }
strict-on = Der strikte Modus wird eingeschaltet: Solange der Standort isoliert ist, nimmt er keine Nachrichten an.
strict-off = Der strikte Modus wird ausgeschaltet: Der Standort nimmt auch isoliert Nachrichten an. Wird er zerstört, können sie verloren gehen.
`;export{e as default};