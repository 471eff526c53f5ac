//! The two ioctls for which there is no command-line tool.

use std::fs::File;
use std::os::fd::AsFd;

use anyhow::{Context, Result};
use rustix::ioctl::{Setter, ioctl};

/// EXT4_IOC_SHUTDOWN, and its flag for "without flushing the journal".
const SHUTDOWN: u32 = 0x8004_587d;
const NO_LOG_FLUSH: u32 = 2;

/// TUNSETIFF, and its flags for Ethernet frames without the driver's own header.
const TUN_SET_INTERFACE: u32 = 0x4004_54ca;
const TAP_WITHOUT_HEADER: i16 = 0x0002 | 0x1000;

/// Shuts down a mounted filesystem as a power failure would. Nothing more reaches its device, and unsynced data is
/// lost.
pub(crate) fn power_off(root: &File) -> rustix::io::Result<()> {
    // SAFETY: the request reads a u32 behind the pointer, which is what is passed.
    #[expect(unsafe_code, reason = "a request to the kernel; nothing safe wraps it")]
    unsafe {
        ioctl(root.as_fd(), Setter::<SHUTDOWN, u32>::new(NO_LOG_FLUSH))
    }
}

/// The part of the kernel's `struct ifreq` that this request uses.
#[repr(C)]
struct Request {
    name: [u8; 16],
    flags: i16,
    rest: [u8; 22],
}

/// Opens the userspace end of an existing TAP interface.
pub(crate) fn open_tap(name: &str) -> Result<File> {
    let file = File::options().read(true).write(true).open("/dev/net/tun")?;
    let mut request = Request { name: [0; 16], flags: TAP_WITHOUT_HEADER, rest: [0; 22] };
    request.name.get_mut(..name.len()).context("the name is too long")?.copy_from_slice(name.as_bytes());
    // SAFETY: the request reads and writes a `struct ifreq` behind the pointer, and `Request` has its layout and size.
    #[expect(unsafe_code, reason = "a request to the kernel; nothing safe wraps it")]
    unsafe { ioctl(file.as_fd(), Setter::<TUN_SET_INTERFACE, Request>::new(request)) }
        .with_context(|| format!("attaching to {name}"))?;
    Ok(file)
}
