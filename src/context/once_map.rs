//! A map of lazily computed values.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use tokio::sync::OnceCell;

/// A map whose values are computed once per name. A secret may come from a command that takes
/// seconds or prompts the user.
#[derive(Clone, Debug)]
pub struct OnceMap<T>(Arc<Mutex<BTreeMap<String, Arc<OnceCell<T>>>>>);

impl<T> Default for OnceMap<T> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<T: Clone> OnceMap<T> {
    /// Returns the value for `name`, running `init` if there is none yet.
    pub(super) async fn get_or_try_init<E>(
        &self,
        name: &str,
        init: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let cell = {
            let mut cells = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            cells.entry(name.to_owned()).or_default().clone()
        };
        cell.get_or_try_init(|| init).await.cloned()
    }
}
