var e=`push-state = { $state ->
    [on] Dieses Gerät wird auch benachrichtigt, wenn Hansard geschlossen ist.
    [pending] Push-Benachrichtigungen werden eingerichtet …
    [no-worker] Benachrichtigungen kommen nur, solange Hansard offen ist: Ihr Unternehmen hat Push nicht eingerichtet. Fragen Sie Ihre IT.
    [unsupported] Dieser Browser kann nicht benachrichtigt werden, wenn Hansard geschlossen ist. Versuchen Sie einen anderen, ohne privates Fenster.
    [token] Benachrichtigungen kommen nur, solange Hansard offen ist, da Sie ein Token verwenden. Melden Sie sich an, um sie jederzeit zu erhalten.
    [refused] Benachrichtigungen kommen nur, solange Hansard offen ist: Ihr Unternehmen erlaubt den Push-Dienst dieses Browsers nicht. Versuchen Sie einen anderen Browser.
    [failed] Benachrichtigungen kommen nur, solange Hansard offen ist: Dieser Browser konnte sich bei seinem Push-Dienst nicht anmelden. Prüfen Sie das Netz, verwenden Sie kein privates Fenster und laden Sie die Seite neu.
   *[off] Einmal eingeschaltet, kommen Benachrichtigungen auch, wenn Hansard geschlossen ist.
}
push-home-screen = Für Benachrichtigungen auf iPhone oder iPad tippen Sie auf „Teilen“ und dann auf „Zum Home-Bildschirm“. Öffnen Sie Hansard von dort und schalten Sie sie in den Einstellungen ein.
push-understood = Verstanden
push-devices = Geräte, die benachrichtigt werden
push-this-device = Dieses Gerät
push-since = Benachrichtigt seit { $day }
push-remove = Entfernen
push-test = Testbenachrichtigung senden
push-test-sent = Ein Test ist auf dem Weg zu Ihren Geräten.
push-test-body = Benachrichtigungen funktionieren auf diesem Gerät.
push-messages = Neue Nachrichten
push-unsent = Eine Ihrer Nachrichten ist noch nicht gesendet.
`;export{e as default};