//! Finds a Secret that stays and is used, while a change takes its writer away.

use super::users_with_verb;
use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs},
    domain::{Key, Kind, Object, ObjectRef, edit::FieldPath, label},
    insight::graph::{
        Graph, Relation,
        secrets::{AnnotatedRequest, Operator, Writer, Writing},
    },
    inventory::Inventory,
};

pub(super) fn secrets(syncs: &Syncs, after: &Inventory) -> Vec<ObjectResult> {
    let changes = syncs.removed().chain(syncs.changed());
    changes
        .filter(|change| change.sync.is_here)
        .filter_map(|change| left_by(change, after))
        .collect()
}

fn left_by(change: Changed<'_>, after: &Inventory) -> Option<ObjectResult> {
    let writer = Writer::declared(change.before)?;
    let secret = writer.secret()?;
    // A Secret that is deleted with its writer is reported as missing.
    if writer.writing() != Writing::Creates || has_writer(after, &secret.key) {
        return None;
    }
    let users = users(after, &secret);
    let first = users.first()?.clone();
    let effect = match writer.operator {
        Operator::CertManager => "nothing renews the certificate before it expires",
        Operator::SealedSecrets | Operator::ExternalSecrets => "nothing updates or restores it",
    };
    let reason = format!(
        "{} {}, which {} no longer writes. The Secret stays, but {effect}",
        users_with_verb(change, &users, "use"),
        label(&secret),
        label(&writer.object)
    );
    let field = if change.after.is_null() {
        FieldPath::default()
    } else {
        writer.secret_field().parse().unwrap_or_default()
    };
    Some(ObjectResult {
        object: first,
        ..change
            .refused(CheckKind::Diagnosis, reason)
            .at(field)
            .warning()
    })
}

fn has_writer(inventory: &Inventory, secret: &Key) -> bool {
    let requests = |object: &Object| {
        AnnotatedRequest::of(object).is_some_and(|request| request.secrets.contains(&&*secret.name))
    };
    !Graph::new(inventory).writers_of(secret).is_empty()
        || inventory
            .objects_in(Some(&secret.namespace))
            .iter()
            .any(requests)
}

fn users(inventory: &Inventory, secret: &ObjectRef) -> Vec<ObjectRef> {
    let graph = Graph::new(inventory);
    // The old ReplicaSets of a Deployment still name a Secret that it has given up.
    let naming = [Relation::Mounts, Relation::RefersTo]
        .map(|relation| graph.sources(secret, relation))
        .concat();
    let mut users = graph.users_of(&secret.key);
    users.retain(|user| naming.contains(user) || user.key.namespace != secret.key.namespace);
    // The preview gives a Deployment a pod without a ReplicaSet.
    users.retain(|user| {
        let pod = inventory.pods.get(&user.key);
        user.kind != Kind::Pod.as_str() || pod.is_some_and(|pod| pod.meta.controller().is_none())
    });
    // OpenShift's router has its certificate in another namespace than its IngressController.
    if secret.key.namespace == "openshift-ingress" {
        let routers = inventory
            .custom("IngressController")
            .into_iter()
            .flat_map(|table| table.iter());
        let routers = routers.filter(|router| {
            router.text("spec.defaultCertificate.name") == Some(&*secret.key.name)
        });
        users.extend(routers.map(|router| router.reference()));
    }
    users
}
