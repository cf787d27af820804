//! Lists and watches any kind as a server-side Table, for as long as it is on screen.

mod decode;
mod watcher;

use tokio::sync::mpsc;

use super::{
    KubeReader,
    client::{discovery::discover_all, health, http::ReadError},
    source::DISCOVERY_RETRY_DELAY,
};
use crate::{
    domain::{ApiKind, Freshness},
    inventory::{ServerTable, TableQuery},
};

/// The reason why a name cannot be opened as a table.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TableError {
    #[error("unknown table or command `{0}`: the server has no such resource; press ? for help")]
    Unknown(String),
    #[error("{0} cannot be listed: the server offers them only by name")]
    NotListable(String),
}

impl KubeReader {
    /// Sends each new state of a list to `tx`, until the receiver is dropped.
    ///
    /// # Errors
    /// If the server has no listable kind of this name. Other failures are part of the state, and
    /// are retried.
    pub(crate) async fn follow_table(
        &self,
        query: TableQuery,
        tx: mpsc::Sender<ServerTable>,
    ) -> Result<(), TableError> {
        let mut health = self.health.clone();
        let kind = loop {
            let freshness = match self.resolve(&query.name).await {
                Ok(Some(kind)) if kind.listable => break kind,
                Ok(Some(kind)) => return Err(TableError::NotListable(kind.plural_group())),
                Ok(None) => return Err(TableError::Unknown(query.name)),
                Err(ReadError::Forbidden(denial, _)) => Freshness::Forbidden(denial),
                Err(err) => Freshness::Unreachable {
                    why: format!("discovery: {err}").into(),
                    retry: None,
                },
            };
            let table = ServerTable {
                freshness,
                ..ServerTable::default()
            };
            if tx.send(table).await.is_err() {
                return Ok(());
            }
            health::pause(&mut health, DISCOVERY_RETRY_DELAY).await;
        };
        watcher::follow(self, kind, query, tx).await;
        Ok(())
    }

    /// Finds a kind by a typed name. If it is unknown, asks the server again, because its CRD may
    /// have just been installed.
    pub(crate) async fn resolve(&self, name: &str) -> Result<Option<ApiKind>, ReadError> {
        {
            let served = self.served.read().await;
            if served.is_complete()
                && let Some(kind) = ApiKind::resolve(&served.kinds, name)
            {
                return Ok(Some(kind));
            }
        }
        let served = discover_all(&self.getter).await?;
        let kind = ApiKind::resolve(&served.kinds, name);
        if kind.is_some() {
            *self.served.write().await = served;
            self.apis_changed.notify_one();
        }
        Ok(kind)
    }
}
