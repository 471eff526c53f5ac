//! A directory entry, as a server returns it.

use std::collections::HashMap;

use ldap3::ResultEntry;

/// An entry's DN and its values, keyed by lowercase attribute name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) dn: String,
    pub(crate) values: HashMap<String, Vec<Vec<u8>>>,
}

impl Entry {
    /// Parses a search result. Returns `None` if it is not an entry, such as a referral to another server.
    pub(crate) fn read(found: ResultEntry) -> Option<Self> {
        if found.is_ref() || found.is_intermediate() {
            return None;
        }
        let mut parts = found.0.expect_constructed()?.into_iter();
        let dn = String::from_utf8(parts.next()?.expect_primitive()?).ok()?;
        let mut values = HashMap::new();
        for attribute in parts.next()?.expect_constructed()? {
            let mut attribute = attribute.expect_constructed()?.into_iter();
            let name = String::from_utf8(attribute.next()?.expect_primitive()?).ok()?;
            let all = attribute.next()?.expect_constructed()?;
            values
                .insert(name.to_ascii_lowercase(), all.into_iter().filter_map(|one| one.expect_primitive()).collect());
        }
        Some(Self { dn, values })
    }

    /// Returns the attribute's first value, or an empty slice if it has none.
    pub(crate) fn bytes(&self, attribute: &str) -> &[u8] {
        self.all(attribute).first().map_or(&[], Vec::as_slice)
    }

    /// Returns the attribute's first value as a trimmed string, or an empty string if it has none.
    pub(crate) fn text(&self, attribute: &str) -> &str {
        std::str::from_utf8(self.bytes(attribute)).unwrap_or_default().trim()
    }

    /// Returns the text of the first of `attributes` that is not empty.
    pub(crate) fn first_text(&self, attributes: &[&str]) -> &str {
        attributes.iter().map(|attribute| self.text(attribute)).find(|text| !text.is_empty()).unwrap_or_default()
    }

    pub(crate) fn all(&self, attribute: &str) -> &[Vec<u8>] {
        self.values.get(&attribute.to_ascii_lowercase()).map_or(&[], Vec::as_slice)
    }

    /// Returns the attribute's values that are valid UTF-8.
    pub(crate) fn texts(&self, attribute: &str) -> impl Iterator<Item = &str> {
        self.all(attribute).iter().filter_map(|value| std::str::from_utf8(value).ok())
    }

    /// Returns the id by which users name this group as their primary group: the SID in Active Directory, otherwise
    /// `gidNumber` (RFC 2307). Empty if the group has neither.
    pub(crate) fn group_number(&self) -> &[u8] {
        match self.bytes("objectSid") {
            [] => self.bytes("gidNumber"),
            sid => sid,
        }
    }

    /// Returns the id of this user's primary group, in the form of [`Self::group_number`]. In Active Directory, that is
    /// the user's own SID with the last component replaced by `primaryGroupID`.
    pub(crate) fn primary_group(&self) -> Vec<u8> {
        match (self.bytes("objectSid").split_last_chunk::<4>(), self.text("primaryGroupID").parse::<u32>()) {
            (Some((domain, _)), Ok(number)) => [domain, &number.to_le_bytes()].concat(),
            _ => self.bytes("gidNumber").to_vec(),
        }
    }

    /// Returns the DNS name of the entry's domain, such as `example.com`.
    pub(crate) fn domain(&self) -> String {
        let dn = normalize_dn(&self.dn);
        dn.split(',').filter_map(|part| part.strip_prefix("dc=")).collect::<Vec<_>>().join(".")
    }

    /// Formats a permanent id attribute: `objectGUID` in the usual GUID notation, text as it is, and other bytes in
    /// hexadecimal.
    pub(crate) fn id(&self, attribute: &str) -> String {
        let bytes = self.bytes(attribute);
        match <&[u8; 16]>::try_from(bytes) {
            Ok(guid) if attribute.eq_ignore_ascii_case("objectGUID") => guid_text(guid),
            _ => match std::str::from_utf8(bytes) {
                Ok(text) => text.trim().to_owned(),
                Err(_) => hex(bytes.iter()),
            },
        }
    }
}

/// Normalises a DN for comparison. Servers can return the same DN with different case and spacing.
pub(crate) fn normalize_dn(dn: &str) -> String {
    dn.split(',').map(|part| part.trim_start().to_lowercase()).collect::<Vec<_>>().join(",")
}

/// Formats a GUID, whose first three fields are little-endian.
fn guid_text(guid: &[u8; 16]) -> String {
    let [a, b, c, d, e] = [&guid[..4], &guid[4..6], &guid[6..8], &guid[8..10], &guid[10..]];
    format!(
        "{}-{}-{}-{}-{}",
        hex(a.iter().rev()),
        hex(b.iter().rev()),
        hex(c.iter().rev()),
        hex(d.iter()),
        hex(e.iter())
    )
}

fn hex<'a>(bytes: impl Iterator<Item = &'a u8>) -> String {
    bytes.map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
pub(crate) fn entry(dn: &str, values: &[(&str, &[u8])]) -> Entry {
    let mut entry = Entry { dn: dn.to_owned(), ..Entry::default() };
    for (name, value) in values {
        entry.values.entry(name.to_ascii_lowercase()).or_default().push(value.to_vec());
    }
    entry
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_domains_use_conventional_notation() {
        let guid = [0x33, 0x22, 0x11, 0x00, 0x55, 0x44, 0x77, 0x66, 0x88, 0x99, 0xaa, 0xbb, 0xcc, 0xdd, 0xee, 0xff];
        let found = entry("cn=a", &[("objectGUID", &guid), ("entryUUID", b"0a-1 "), ("odd", &[0xff, 1])]);
        assert_eq!(found.id("objectGUID"), "00112233-4455-6677-8899-aabbccddeeff");
        assert_eq!(
            (found.id("entryuuid"), found.id("odd"), found.id("none")),
            ("0a-1".into(), "ff01".into(), "".into())
        );
        assert_eq!(entry("CN=Ott\\, P1,OU=People, DC=Example,DC=com", &[]).domain(), "example.com");
    }
}
