var e=`push-state = { $state ->
    [on] This device is notified even while Hansard is closed.
    [pending] Setting up notifications for when Hansard is closed…
    [no-worker] Notifications come only while Hansard is open: your company has not set up push. Ask whoever runs Hansard.
    [unsupported] This browser can’t be notified while Hansard is closed. Try another one, outside a private window.
    [token] Notifications come only while Hansard is open, since you came in with a token. Sign in to get them at any time.
    [refused] Notifications come only while Hansard is open: your company does not allow this browser’s push service. Try another browser.
    [failed] Notifications come only while Hansard is open: this browser could not subscribe to its push service. Check the network, leave a private window, and load the page again.
   *[off] Once switched on, notifications come even while Hansard is closed.
}
push-home-screen = To be notified on an iPhone or iPad, tap Share and then “Add to Home Screen”. Open Hansard from there, and switch notifications on in Settings.
push-understood = Got it
push-devices = Devices that are notified
push-this-device = This device
push-since = Notified since { $day }
push-remove = Remove
push-test = Send a test notification
push-test-sent = A test is on its way to your devices.
push-test-body = Notifications work on this device.
push-messages = New messages
push-unsent = A message of yours is not sent yet.
`;export{e as default};