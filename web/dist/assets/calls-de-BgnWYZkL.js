var e=`call-start = Anruf starten
call-with = { $name } anrufen
call-in = Anruf in { $name }
call-rings = Das Meeting öffnet sich in einem neuen Tab. Es klingelt bei allen, die nicht beschäftigt sind.
call-invites = Das Meeting öffnet sich in einem neuen Tab, und im Raum wird eine Einladung gepostet. Es klingelt bei niemandem.
call-link = Meeting-Link ({ $hosts })
call-link-wrong = Fügen Sie einen https-Meeting-Link von { $hosts } ein.
call-use-link = Eigenen Meeting-Link verwenden
call-use-provider = Neues Meeting auf { $host } erstellen
call-recorded = Hansard protokolliert, wer den Anruf startet und wer teilnimmt. Ton, Video und Bildschirmfreigaben zeichnet Hansard nicht auf.
call-off-record = Hansard zeichnet diesen Anruf nicht auf.
call-at = Anruf über { $host }
call-joined = { $more ->
        [0] Beigetreten: { $names }
       *[other] Beigetreten: { $names } und { $more } weitere
    }
call-join-recent = Stattdessen zum Anruf von { $time }
call-join = Teilnehmen
call-ready = Der Anruf ist bereit
call-open = Meeting öffnen
call-from = { $name } ruft an
call-ignore = Ignorieren
call-later = Mit Nachricht ablehnen
call-later-text = Ich kann gerade nicht sprechen und melde mich später.
refused-call-barred = Ihr Unternehmen erlaubt diesen Anruf nicht. Wenden Sie sich an Ihre IT.
refused-no-call = Dieser Anruf ist nicht mehr verfügbar.
`;export{e as default};