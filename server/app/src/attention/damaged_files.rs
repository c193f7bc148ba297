//! Reports the files of this server that are damaged or lost, and that it cannot get back from another server.

use model::condition::ConditionKind;

use crate::Attentions;
use crate::backups::notes;

impl Attentions<'_> {
    /// The fault ends unless the caller repeats this each minute.
    pub(crate) async fn report_damaged_files(self) {
        let app = self.app.shared();
        let Ok(sentence) = runtime::task::spawn_blocking(move || app.attention().first_damaged_file()).await
        else {
            return;
        };
        self.note_own_warning(ConditionKind::FileDamaged, sentence.as_deref());
    }

    fn first_damaged_file(self) -> Option<String> {
        if let Some(damage) = self.app.keys().damaged_root_key() {
            return Some(format!(
                "The root key {damage}. Start a server that has it, or run `drover operator snapshot restore` with a \
                 backup that has it"
            ));
        }
        let notes = notes::file(self.app);
        notes.is_noted().then(|| {
            format!(
                "The file {} is damaged or lost, so the server cannot tell whether your backups are usable. Run \
                 `drover operator snapshot save`, with your copy of the backup key if the servers have one",
                notes.path().display()
            )
        })
    }
}
