//! The names of the objects that hold archived history. A name shows which stores have the object (ADR 67).
//!
//! It is `history/SHARD/SHA256` in the common stores, and `history/SHARD/SITE/SHA256` in the stores of a site.

use crate::base::ids::ShardId;

/// Returns the site whose stores get the history of a shard that is confined to these sites. It is the first one, as
/// for files. The result is empty for the common stores.
pub fn store_site(confined: &[String]) -> String {
    confined.first().map(|site| site.to_ascii_lowercase()).unwrap_or_default()
}

/// Returns the folder for a shard's objects in the stores of `site`, with a final slash.
pub fn object_folder(shard: ShardId, site: &str) -> String {
    if site.is_empty() { format!("history/{shard}/") } else { format!("history/{shard}/{site}/") }
}

/// Returns the site whose stores have an object. The result is empty for the common stores.
pub fn object_site(name: &str) -> &str {
    let after_shard = name.splitn(3, '/').nth(2).unwrap_or_default();
    after_shard.rsplit_once('/').map_or("", |(site, _)| site)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn object_name_shows_the_first_site_of_a_confined_shard() {
        let site_of = |confined: &[String]| {
            let folder = object_folder(ShardId::from_bytes([7; 16]), &store_site(confined));
            object_site(&format!("{folder}00ff")).to_owned()
        };
        assert_eq!(site_of(&[]), "");
        assert_eq!(site_of(&["Paris".to_owned(), "frankfurt".to_owned()]), "paris");
    }
}
