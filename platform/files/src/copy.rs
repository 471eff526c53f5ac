//! Copies files between stores, without decrypting them.

use hansard_objects::ObjectsError;

use crate::{Files, FilesError, folder, name};

impl Files {
    /// Whether the store has a complete file with this id.
    pub async fn contains(&self, file: &[u8; 16]) -> Result<bool, FilesError> {
        Ok(self.objects.list(&folder(file)).await?.iter().any(|object| object.name == name(file, "info")))
    }

    /// Copies the objects of a file that `target` lacks or has with another size. Returns the number of bytes copied,
    /// or `None` if neither store has the file.
    ///
    /// # Errors
    /// Fails if a store fails. The call can be retried.
    pub async fn copy_to(&self, target: &Self, file: &[u8; 16]) -> Result<Option<usize>, FilesError> {
        let (present, mut copied) = (target.objects.list(&folder(file)).await?, 0);
        // `info` sorts after the parts, so a file counts as complete only when it is.
        for object in self.objects.list(&folder(file)).await? {
            if present.iter().any(|other| other.name == object.name && other.bytes == object.bytes) {
                continue;
            }
            let bytes = match self.objects.read(&object.name).await {
                Err(ObjectsError::Missing(_)) => break,
                read => read?,
            };
            copied += bytes.len();
            target.objects.replace(&object.name, bytes).await?;
        }
        Ok(target.contains(file).await?.then_some(copied))
    }
}
