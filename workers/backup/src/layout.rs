//! The folders of a backup store. Each part has its own chains, in the folder `part-I-of-N`. An unsplit backup has them
//! at the top level.

use hansard_domain::part::Part;
use hansard_objects::Location;

fn folder(part: Part) -> String {
    format!("part-{}-of-{}", part.index(), part.count())
}

/// Returns the part whose folder has this name.
pub(super) fn part_in(name: &str) -> Option<Part> {
    let (index, count) = name.strip_prefix("part-")?.split_once("-of-")?;
    let part = Part::new(index.parse().ok()?, count.parse().ok()?).ok()?;
    (part != Part::ONLY && folder(part) == name).then_some(part)
}

/// Returns the location of a part's chains in a store.
pub(super) fn location(store: &Location, part: Part) -> Location {
    if part == Part::ONLY { store.clone() } else { subfolder(store, &folder(part)) }
}

pub(super) fn subfolder(store: &Location, name: &str) -> Location {
    let mut location = store.clone();
    match &mut location {
        Location::Directory(path) => path.push(name),
        Location::Bucket { prefix, .. } if prefix.is_empty() => name.clone_into(prefix),
        Location::Bucket { prefix, .. } => *prefix = format!("{}/{name}", prefix.trim_end_matches('/')),
    }
    location
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_part_has_its_own_folder() {
        let part: Part = "1/3".parse().unwrap();
        for (store, expected) in [
            ("/srv/backup", "/srv/backup/part-1-of-3"),
            ("s3://acme?region=x", "s3://acme/part-1-of-3?region=x"),
            ("s3://acme/chat/?region=x", "s3://acme/chat/part-1-of-3?region=x"),
        ] {
            let store: Location = store.parse().unwrap();
            assert_eq!((location(&store, part), location(&store, Part::ONLY)), (expected.parse().unwrap(), store));
        }
        let names = ["part-1-of-3", "part-01-of-3", "part-3-of-3", "part-0-of-1", "notes"];
        assert_eq!(names.map(part_in), [Some(part), None, None, None, None]);
    }
}
