//! The `SEALED` file in the data directory. It lists every key that the data may be encrypted with, so that a start
//! without those keys fails before it reads anything.

use std::collections::BTreeSet;

use hansard_domain::stored_text::KEY_LIST_HEADER;

use super::keys::{KeyId, Keyring};
use crate::disk::Disk;
use crate::error::OpenError;

pub(crate) const FILE: &str = "SEALED";
/// The line that indicates that older data may still be unencrypted.
const CLEAR: &str = "clear";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct KeyList {
    pub(super) keys: BTreeSet<KeyId>,
    pub(super) has_plaintext: bool,
}

impl KeyList {
    /// Reads the file. Returns `None` if it is missing, which means that nothing is encrypted.
    pub(super) fn read(disk: &dyn Disk) -> Result<Option<Self>, OpenError> {
        let Some(bytes) = disk.read(FILE).map_err(OpenError::io("reading `SEALED`"))? else { return Ok(None) };
        let unreadable = || OpenError::damaged("unreadable content", FILE);
        let text = std::str::from_utf8(&bytes).map_err(|_| unreadable())?;
        let mut lines = text.lines();
        if lines.next() != Some(KEY_LIST_HEADER) {
            return Err(unreadable());
        }
        let mut list = Self::default();
        for line in lines {
            if line == CLEAR {
                list.has_plaintext = true;
            } else {
                let id = u32::from_str_radix(line, 16).ok().filter(|_| line.len() == 8).ok_or_else(unreadable)?;
                list.keys.insert(KeyId(id.to_be_bytes()));
            }
        }
        Ok(Some(list))
    }

    pub(super) fn write(&self, disk: &dyn Disk) -> std::io::Result<()> {
        let keys = self.keys.iter().map(|id| format!("{id}\n"));
        let clear_line = self.has_plaintext.then(|| format!("{CLEAR}\n"));
        let text: String = std::iter::once(format!("{KEY_LIST_HEADER}\n")).chain(keys).chain(clear_line).collect();
        disk.replace(FILE, text.as_bytes())
    }

    /// Checks that `ring` contains all listed keys.
    pub(super) fn check(&self, ring: Option<&Keyring>) -> Result<(), OpenError> {
        let has = |id: &KeyId| ring.is_some_and(|ring| ring.keys().iter().any(|key| key.id() == *id));
        match self.keys.iter().find(|id| !has(id)) {
            Some(id) => Err(OpenError::KeyMissing { id: *id, has_others: ring.is_some() }),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::SimDisk;

    #[test]
    fn key_list_round_trips_and_rejects_corruption() {
        let disk = SimDisk::new(1);
        assert_eq!(KeyList::read(&disk).unwrap(), None);
        let list = KeyList { keys: [KeyId([1, 2, 3, 4]), KeyId([0xff; 4])].into(), has_plaintext: true };
        list.write(&disk).unwrap();
        assert_eq!(KeyList::read(&disk).unwrap(), Some(list));
        disk.replace(FILE, format!("{KEY_LIST_HEADER}\n0102").as_bytes()).unwrap();
        assert!(KeyList::read(&disk).is_err());
    }
}
