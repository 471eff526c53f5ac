//! Requests an import, and finds the approval that covers a run.

use anyhow::Result;
use hansard_client::v1::{Import, ImportManifest, ImportState};
use hansard_client::{Client, RequestId, pages};
use hansard_command::exit::Failure;
use hansard_command::text::printable;
use hansard_import::Unusable;

use super::access::{self, AccessChange};
use super::earlier::Earlier;
use super::input::Input;
use super::mapping::Mapping;
use super::report::{self, LeftOut};
use super::review::Review;
use super::survey::{self, Survey};

/// The most bytes of a file name that a manifest holds.
const MAX_FILE_NAME_BYTES: usize = 255;

pub(super) fn manifest(input: &Input, survey: &Survey, mapping: &Mapping) -> ImportManifest {
    // A path such as `.` has no name of its own.
    let path = input.path.canonicalize().unwrap_or_else(|_| input.path.clone());
    let mut file_name = printable(&path.file_name().unwrap_or(path.as_os_str()).to_string_lossy());
    // The name is the only text of the manifest that the second operator and the audit log see.
    let omission = match survey.unusable.count() {
        0 => String::new(),
        count => format!(" (unusable records left out: {count})"),
    };
    file_name.truncate(file_name.floor_char_boundary(MAX_FILE_NAME_BYTES - omission.len()));
    file_name += &omission;
    ImportManifest {
        source: survey.source.to_owned(),
        workspace: survey.workspace.clone(),
        file_name: file_name.trim().to_owned(),
        sha256: survey.sha256.clone(),
        mapping_sha256: mapping.sha256(survey),
        matched_users: mapping.matched(),
        unmatched_users: mapping.placeholders().count() as u64,
        rooms: survey.rooms.len() as u64,
        messages: survey.contents.messages,
        files: survey.contents.files,
        first: survey.span_us.map(|(first_us, _)| survey::timestamp(first_us)),
        last: survey.span_us.map(|(_, last_us)| survey::timestamp(last_us)),
    }
}

/// Returns all imports, newest first.
pub async fn all(client: &Client) -> Result<Vec<Import>> {
    let imports = pages::all(async |size, token| {
        client.imports(size, token).await.map(|page| (page.imports, page.next_page_token))
    });
    Ok(imports.await?)
}

fn is_open(import: &Import) -> bool {
    matches!(import.state(), ImportState::Requested | ImportState::Approved)
}

/// Returns why an import of the same file does not cover this run, or `None` if it does.
fn mismatch(import: &Import, wanted: &ImportManifest, operator: &str) -> Option<String> {
    let approved = import.manifest.clone().unwrap_or_default();
    if import.requested_by != operator {
        Some("another operator requested it, and only that operator can run it".to_owned())
    } else if approved.workspace != wanted.workspace {
        Some(format!("it is for the workspace {:?}; pass the same --workspace", approved.workspace))
    } else if approved.mapping_sha256 != wanted.mapping_sha256 {
        Some(format!(
            "it has another mapping of users to accounts ({} matched then, {} now), because --map, \
             --create-accounts or --private differs, or accounts have changed",
            approved.matched_users, wanted.matched_users
        ))
    } else if approved.files != wanted.files {
        Some(format!(
            "its number of files is {}, and this run has {}; pass the same --files and --max-file-bytes",
            approved.files, wanted.files
        ))
    } else {
        None
    }
}

fn of_file<'a>(imports: &'a [Import], wanted: &ImportManifest) -> Vec<&'a Import> {
    imports.iter().filter(|import| import.manifest.as_ref().is_some_and(|it| it.sha256 == wanted.sha256)).collect()
}

/// Returns the approved import that covers a run, or else the finished import of the same export. `imports` is sorted
/// newest first. The error says how to get an approval.
pub(super) fn find<'a>(
    imports: &'a [Import],
    wanted: &ImportManifest,
    operator: &str,
    request_command: &str,
) -> Result<&'a Import, Failure> {
    let imports = of_file(imports, wanted);
    let covering = |state: ImportState| {
        imports.iter().copied().find(|import| import.state() == state && mismatch(import, wanted, operator).is_none())
    };
    let refuse = |problem: String| {
        Failure::refused(format!("{problem}. Nothing was imported. To request an approval, run: {request_command}"))
    };
    if let Some(import) = covering(ImportState::Approved) {
        return Ok(import);
    }
    if let Some(Import { number, .. }) = covering(ImportState::Requested) {
        return Err(Failure::refused(format!(
            "import {number} is not approved yet. A second operator must run: hansard operator approve {number}"
        )));
    }
    if let Some(import) = imports.iter().find(|import| is_open(import)) {
        let reason = mismatch(import, wanted, operator).unwrap_or_default();
        return Err(refuse(format!("import {} of this file does not cover this run: {reason}", import.number)));
    }
    let has_workspace = |import: &Import| import.manifest.as_ref().is_some_and(|it| it.workspace == wanted.workspace);
    let stands = |it: &&Import| it.state() == ImportState::Finished && it.withdrawn.is_none() && has_workspace(it);
    if let Some(import) = imports.iter().copied().find(stands) {
        return Ok(import);
    }
    Err(refuse(match imports.first().map(|import| (import.number, import.state())) {
        Some((number, _)) if imports[0].withdrawn.is_some() => format!("import {number} was withdrawn"),
        Some((number, ImportState::Expired)) => format!("the approval of import {number} has expired"),
        Some((number, ImportState::Cancelled)) => format!("import {number} was rejected or cancelled"),
        _ => "no import of this export has been requested".to_owned(),
    }))
}

/// An import that has been requested, with what its operator must know about it.
pub struct Requested {
    pub import: Import,
    pub review: Review,
    /// `slack` or `mattermost`.
    pub source: &'static str,
    /// The number of attachments whose content the export lacks.
    pub missing_files: u64,
    pub left_out: Vec<LeftOut>,
    pub unusable_records: Unusable,
    pub access_changes: Vec<AccessChange>,
}

/// Requests the import of an export, unless an open import already covers it. `request_id` repeats an earlier request.
pub async fn request(client: &Client, input: &Input, request_id: Option<RequestId>) -> Result<Requested> {
    // This fails early for a user who may not import, before the export is read.
    let imports = all(client).await?;
    let (_, survey) = survey::read(input, Vec::new()).await?;
    let earlier = Earlier::fetch(client, &survey, &imports).await?;
    let mapping = Mapping::new(&survey, &earlier, input)?;
    let wanted = manifest(input, &survey, &mapping);
    let operator = client.person();
    let open =
        of_file(&imports, &wanted).into_iter().find(|it| is_open(it) && mismatch(it, &wanted, &operator).is_none());
    let import = match open {
        Some(import) => import.clone(),
        None => request_id.map_or(client.clone(), |id| client.with_request_id(id)).request_import(wanted).await?,
    };
    let review = Review::new(&survey, &mapping);
    Ok(Requested {
        import,
        review,
        source: survey.source,
        missing_files: survey.missing_files(),
        left_out: report::left_out(&survey.omitted),
        access_changes: access::changes(&survey, Some((&mapping, &earlier))),
        unusable_records: survey.unusable,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn import(number: u64, state: ImportState, change: impl FnOnce(&mut ImportManifest)) -> Import {
        let mut manifest = ImportManifest::default();
        change(&mut manifest);
        Import {
            number,
            state: state.into(),
            manifest: Some(manifest),
            requested_by: "ann".into(),
            ..Import::default()
        }
    }

    fn outcome(imports: &[Import], operator: &str) -> String {
        let found = find(imports, &ImportManifest::default(), operator, "REQUEST");
        found.map_or_else(|failure| failure.to_string(), |import| import.number.to_string())
    }

    #[test]
    fn run_needs_an_approval_of_the_same_manifest() {
        let approved = |change: fn(&mut ImportManifest)| outcome(&[import(1, ImportState::Approved, change)], "ann");
        assert_eq!(approved(|it| it.file_name = "renamed.zip".into()), "1");
        assert!(approved(|it| it.sha256 = "x".into()).starts_with("no import of this export"));
        assert!(approved(|it| it.mapping_sha256 = "x".into()).contains("another mapping"));
        assert!(approved(|it| it.workspace = "x".into()).contains("--workspace"));
        assert!(approved(|it| it.files = 1).contains("--files"));
        assert!(outcome(&[import(1, ImportState::Approved, |_| {})], "bob").contains("another operator"));
        assert!(outcome(&[import(1, ImportState::Expired, |_| {})], "ann").contains("has expired"));
    }

    #[test]
    fn finished_import_is_found_unless_a_newer_one_is_open() {
        let finished = import(1, ImportState::Finished, |it| it.mapping_sha256 = "x".into());
        assert_eq!(outcome(std::slice::from_ref(&finished), "bob"), "1");
        assert_eq!(outcome(&[import(2, ImportState::Approved, |_| {}), finished.clone()], "ann"), "2");
        let waiting = outcome(&[import(2, ImportState::Requested, |_| {}), finished], "ann");
        assert!(waiting.ends_with("hansard operator approve 2"), "{waiting}");
    }
}
