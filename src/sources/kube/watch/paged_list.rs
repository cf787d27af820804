//! Paginated lists for servers that cannot stream them.

use super::{End, State, Watcher, end_of, stall::StallDetector};
use crate::{
    domain::Freshness,
    inventory::{Change, Update},
    sources::kube::{
        client::http::url_text,
        decode::{self, Form},
        wire,
    },
};

/// Number of objects per page.
const PAGE: usize = 1000;

impl Watcher {
    /// Reads a list, unless the request stalls.
    pub(super) async fn list(&self, state: &mut State) -> Result<(), End> {
        let mut health = self.health.clone();
        let mut detector = StallDetector::new(Some(state.patience));
        let lost = async {
            loop {
                if let Some(end) = end_of(detector.next_event(&mut health).await) {
                    return end;
                }
            }
        };
        tokio::select! {
            listed = self.pages(state) => listed,
            end = lost => Err(end),
        }
    }

    async fn pages(&self, state: &mut State) -> Result<(), End> {
        let mut keys = Vec::new();
        let mut next = String::new();
        loop {
            let path = if next.is_empty() {
                format!("{}?limit={PAGE}", self.path)
            } else {
                format!("{}?limit={PAGE}&continue={}", self.path, url_text(&next))
            };
            let (form, body) = self
                .getter
                .get(&path, self.accept())
                .await
                .map_err(End::Failed)?;
            let body = match form {
                Form::Protobuf => {
                    wire::unwrap(body)
                        .map_err(|why| End::Failed(why.into()))?
                        .raw
                }
                Form::Json => body,
            };
            let page = self
                .translator
                .with(|translator| decode::list(translator, self.kind, form, &body))
                .map_err(|why| End::Failed(why.into()))?;
            keys.extend(page.objects.iter().map(|object| object.meta().key.clone()));
            let changes = page.objects.into_iter().map(Change::Put).collect();
            self.send(Update::Changes(changes)).await?;
            let all = page
                .remaining
                .and_then(|left| usize::try_from(left).ok())
                .map(|left| left + keys.len());
            if page.next.is_empty() {
                state.version = page.resource_version;
                return self.listed(state, keys).await;
            }
            next = page.next;
            if state.live_at.is_none() {
                self.send(Update::Freshness(
                    self.kind,
                    Freshness::Loading(keys.len(), all),
                ))
                .await?;
            }
        }
    }
}
