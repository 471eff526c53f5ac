//! The file stores of a cluster: the default store, and one for each site that keeps the files of confined shards.

use std::collections::BTreeMap;

use hansard_objects::ObjectsError;

use crate::Files;

/// The store for a confined shard's files is not configured in this process.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the files of this room must be stored at {site}, and `site_files` has no store for that site")]
pub struct NoStore {
    pub site: String,
}

/// All configured file stores. Clones share their connections.
#[derive(Clone, Debug)]
pub struct Stores {
    default: Files,
    /// By site name, in lower case.
    by_site: BTreeMap<String, Files>,
}

impl Stores {
    /// Opens the default store at `files`, and the stores that `site_files` lists as `SITE=PLACE`.
    ///
    /// # Errors
    /// Fails if an item is malformed or repeats a site, or like [`Files::open`].
    pub fn open(files: &str, site_files: &[String]) -> Result<Self, ObjectsError> {
        let by_site = parse(site_files)?.into_iter().map(|(site, place)| Files::open(place).map(|store| (site, store)));
        Ok(Self { by_site: by_site.collect::<Result<_, _>>()?, default: Files::open(files)? })
    }

    /// Validates the settings, without creating anything or contacting a store.
    pub fn check(files: &str, site_files: &[String]) -> Result<(), ObjectsError> {
        Files::check(files)?;
        parse(site_files)?.into_values().try_for_each(Files::check)
    }

    /// Returns the store of a shard that is confined to these sites, or the default store if there are none.
    ///
    /// A confined shard uses the store of its first site. That never changes, so a file is found again whichever stores
    /// a process has.
    pub fn of(&self, confined: &[String]) -> Result<&Files, NoStore> {
        let Some(site) = confined.first() else { return Ok(&self.default) };
        self.by_site.get(&site.to_ascii_lowercase()).ok_or_else(|| NoStore { site: site.clone() })
    }

    /// Returns each store once, even if several settings name it.
    pub fn all(&self) -> Vec<&Files> {
        let stores = self.by_site.values().chain([&self.default]);
        stores.map(|store| (store.location(), store)).collect::<BTreeMap<_, _>>().into_values().collect()
    }
}

fn parse(site_files: &[String]) -> Result<BTreeMap<String, &str>, ObjectsError> {
    let mut places = BTreeMap::new();
    for item in site_files {
        let invalid = |why: &str| ObjectsError::Location(format!("invalid site_files item {item:?}: {why}"));
        // A bucket's URL contains `=` too, so text before it that looks like a location is not a site.
        let pair = item.split_once('=').filter(|(site, _)| !site.is_empty() && !site.contains('/'));
        let (site, place) = pair.ok_or_else(|| invalid("expected SITE=PLACE, such as paris=/srv/hansard/paris"))?;
        if places.insert(site.to_ascii_lowercase(), place).is_some() {
            return Err(invalid("the site already has a store; remove one of them"));
        }
    }
    Ok(places)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(items: &[&str]) -> Vec<String> {
        items.iter().map(|item| (*item).to_owned()).collect()
    }

    // Promise confined-stays-inside.
    #[test]
    fn confined_shard_uses_the_store_of_its_first_site_or_none() {
        let folder = tempfile::tempdir().unwrap();
        let place = |name: &str| folder.path().join(name).display().to_string();
        let site_files = [format!("Paris={}", place("paris")), format!("rome={}", place("default"))];
        let stores = Stores::open(&place("default"), &site_files).unwrap();
        let location = |confined: &[&str]| stores.of(&list(confined)).map(Files::location);
        assert!(location(&[]).unwrap().contains("default"));
        assert!(location(&["paris", "rome"]).unwrap().contains("paris"));
        assert_eq!(location(&["oslo", "paris"]), Err(NoStore { site: "oslo".to_owned() }));
        assert_eq!(stores.all().len(), 2, "rome shares the default store");
    }

    #[test]
    fn malformed_or_repeated_site_is_refused() {
        for (items, why) in [
            (&["/srv/files"][..], "expected SITE=PLACE"),
            (&["s3://bucket/files?region=eu-west-3"], "expected SITE=PLACE"),
            (&["=/srv/files"], "expected SITE=PLACE"),
            (&["paris=/srv/a", "PARIS=/srv/b"], "already has a store"),
        ] {
            let error = parse(&list(items)).unwrap_err().to_string();
            assert!(error.contains(why), "{error}");
        }
    }
}
