var e=`passkey-there = You already have a passkey on this device.
no-passkey = No passkey was selected. Try again, or use another sign-in method.
`;export{e as default};