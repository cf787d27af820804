//! Reads the basis of a plan from the server, because a watch can stop without any sign.

use futures::{StreamExt, stream};

use super::{
    KubeReader,
    client::{
        http::{Getter, JSON, PROTOBUF, ReadError, url_encode},
        kubeconfig::{self, ConnectError, KubeSettings},
        logins::Logins,
        refresh,
    },
    decode::{self, BodyEncoding},
    driver::Pages,
    other_kinds::FetchError,
    translate::Translator,
    wire,
};
use crate::{
    domain::{Denial, Freshness, Kind, KindStatus, Lookup, Object, ObjectRef, ReadState, Text},
    inventory::{Basis, Inventory, Update},
};

const CONCURRENT: usize = 8;
const PAGE_SIZE: usize = 500;
/// With `includeObject=None`, the response has neither the values nor the annotations of a Secret.
const TABLE: &str = "application/json;as=Table;g=meta.k8s.io;v=v1";

/// The reason why the present state of the cluster is not known.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FreshReadError {
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("{what} could not be read: {source}")]
    Read { what: String, source: FetchError },
}

impl KubeReader {
    /// Returns a reader with connections of its own. The idle ones may be as dead as the watches.
    pub(crate) async fn reconnected(
        &self,
        settings: &KubeSettings,
        logins: &Logins,
    ) -> Result<Self, ConnectError> {
        let getter = Getter::waiting(logins.timeout());
        getter.renew(refresh::log_in(&kubeconfig::context(settings)?, logins).await?);
        Ok(Self {
            getter,
            ..self.clone()
        })
    }

    /// Returns a copy of the inventory with the basis as it is now. What is forbidden is marked as such.
    pub(crate) async fn refreshed(
        &self,
        stored: &Inventory,
        basis: Basis,
    ) -> Result<Inventory, FreshReadError> {
        let mut inventory = stored.clone();
        let failed = |what, source| Err(FreshReadError::Read { what, source });

        let lists = stream::iter(basis.lists).map(|(kind, namespace): (Text, Text)| async move {
            (
                self.list_now(stored, &kind, &namespace).await,
                kind,
                namespace,
            )
        });
        let mut lists = lists.buffered(CONCURRENT);
        while let Some((listed, kind, namespace)) = lists.next().await {
            match listed {
                Ok(objects) => inventory.replace_all(&kind, &namespace, objects),
                Err(err) => match err.denial() {
                    Some(denial) => mark_forbidden(&mut inventory, &kind, denial),
                    None => return failed(format!("the list of {kind}s"), err),
                },
            }
        }

        if basis.has_sealing_keys {
            for list in stored.key_lists() {
                match self.list_keys_again(list).await {
                    Ok(list) => inventory.put_key_list(list),
                    Err(err) => return failed("the sealing keys".into(), err.into()),
                }
            }
        }

        let required = stream::iter(basis.required)
            .map(|object: ObjectRef| async move { (self.exists(stored, &object).await, object) });
        let mut required = required.buffered(CONCURRENT);
        while let Some((answer, object)) = required.next().await {
            match answer {
                Ok(answer) => inventory.set_checked(object, answer),
                Err(err) => return failed(object.short(), err.into()),
            }
        }

        // last, because their versions become the preconditions of a write
        let objects = stream::iter(basis.objects)
            .map(|object: ObjectRef| async move { (self.fetch_object(&object).await, object) });
        let mut objects = objects.buffered(CONCURRENT);
        while let Some((found, object)) = objects.next().await {
            match found {
                Ok(Some(found)) => inventory.put(found),
                Ok(None) => inventory.forget(&object),
                // the write still has its preconditions
                Err(err) if err.denial().is_some() => {}
                Err(err) => return failed(object.short(), err),
            }
        }
        Ok(inventory)
    }

    async fn list_now(
        &self,
        stored: &Inventory,
        name: &str,
        namespace: &str,
    ) -> Result<Vec<Object>, FetchError> {
        let Some(kind) = Kind::parse(name) else {
            return match stored.api_kind(name) {
                Some(kind) => self.list_custom(&kind, namespace).await,
                None => Ok(Vec::new()),
            };
        };
        let namespace = Some(url_encode(namespace)).filter(|encoded| !encoded.is_empty());
        let Some(path) = self.list_path(kind, namespace.as_deref()).await? else {
            return Ok(Vec::new());
        };
        let mut translator = Translator::default();
        let mut objects = Vec::new();
        let mut pages = Pages::new(&path, PAGE_SIZE, "");
        let accept = if kind.resource().builtin {
            PROTOBUF
        } else {
            JSON
        };
        while let Some(path) = pages.next_path() {
            let (encoding, body) = match self.getter.get(&path, accept).await {
                // its CRD was deleted
                Err(ReadError::NotFound(_)) if !kind.resource().builtin => break,
                response => response?,
            };
            let body = match encoding {
                BodyEncoding::Protobuf => wire::unwrap(body).map_err(ReadError::from)?.raw,
                BodyEncoding::Json => body,
            };
            let page =
                decode::list(&mut translator, kind, encoding, &body).map_err(ReadError::from)?;
            objects.extend(page.objects);
            pages.continue_with(&page.next);
        }
        Ok(objects)
    }

    async fn exists(
        &self,
        stored: &Inventory,
        object: &ObjectRef,
    ) -> Result<Lookup<()>, ReadError> {
        let Some(kind) = stored.api_kind(&object.kind) else {
            return Ok(Lookup::NotRead("its kind was not discovered".into()));
        };
        let path = kind.object_path(&url_encode(&object.key.namespace), &object.key.name);
        match self
            .getter
            .get(&format!("{path}?includeObject=None"), TABLE)
            .await
        {
            Ok(_) => Ok(Lookup::Found(())),
            Err(ReadError::NotFound(_)) => Ok(Lookup::Absent),
            Err(err @ ReadError::Forbidden(..)) => {
                Ok(Lookup::NotRead(super::evidence::reason(err.into())))
            }
            Err(err) => Err(err),
        }
    }
}

fn mark_forbidden(inventory: &mut Inventory, kind: &str, denial: &Denial) {
    inventory.replace_all(kind, "", Vec::new());
    match (Kind::parse(kind), inventory.api_kind(kind)) {
        (Some(kind), _) => inventory.apply(Update::Freshness(
            kind,
            Freshness::Forbidden(denial.clone()),
        )),
        (None, Some(kind)) => inventory.put_kind(KindStatus {
            kind,
            state: ReadState::Forbidden,
        }),
        (None, None) => {}
    }
}
