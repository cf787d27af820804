//! The values of the placeholders for an object.

use crate::{
    domain::{
        ApiKind, Container, Labels, Object, ObjectRef, Selector, Text, user_command::Placeholder,
    },
    inventory::Inventory,
    tui::interactive::DEFAULT_CONTAINER,
};

/// Describes the kind of an object, as well as it is known.
pub(super) fn api_kind(inventory: &Inventory, object: &ObjectRef) -> ApiKind {
    let known = inventory.api_kind(&object.kind);
    known.unwrap_or_else(|| ApiKind::guessed(&object.kind, ""))
}

/// Returns the value of a placeholder, or `None` if the object has no such field.
pub(super) fn value(
    inventory: &Inventory,
    object: &ObjectRef,
    placeholder: &Placeholder,
) -> Option<String> {
    let stored = inventory.object(object);
    let stored = stored.as_ref();
    let text: Text = match placeholder {
        Placeholder::Name => object.key.name.clone(),
        Placeholder::Namespace => object.key.namespace.clone(),
        Placeholder::Kind => api_kind(inventory, object).kind.into(),
        Placeholder::Resource => api_kind(inventory, object).plural_group().into(),
        Placeholder::Context => inventory.identity.context.clone(),
        Placeholder::Server => inventory.identity.server.clone(),
        Placeholder::Uid => stored?.meta().uid.clone(),
        Placeholder::Node => node(inventory, stored?)?,
        Placeholder::Ip => ip(inventory, stored?)?,
        Placeholder::Container => container(stored?)?.name.clone(),
        Placeholder::Image => container(stored?)?.image.clone(),
        Placeholder::Selector => selector(stored?)?.into(),
        Placeholder::Labels => pairs(&stored?.meta().labels).join(",").into(),
        Placeholder::Label(key) => stored?.meta().labels.get(key)?.clone(),
    };
    Some(text.to_string())
}

fn node(inventory: &Inventory, object: &Object) -> Option<Text> {
    let key = &object.meta().key;
    match object {
        Object::Pod(pod) => pod.node.clone(),
        Object::Node(_) => Some(key.name.clone()),
        Object::Vm(_) | Object::Vmi(_) => Some(inventory.vmis.get(key)?.node.clone()),
        _ => None,
    }
}

fn ip(inventory: &Inventory, object: &Object) -> Option<Text> {
    match object {
        Object::Pod(pod) => Some(pod.ip.clone()),
        Object::Service(service) if &*service.cluster_ip != "None" => {
            Some(service.cluster_ip.clone())
        }
        Object::Vm(_) | Object::Vmi(_) => {
            let vmi = inventory.vmis.get(&object.meta().key)?;
            vmi.addresses.first().cloned()
        }
        _ => None,
    }
}

/// Returns the container that `kubectl` uses if none is named.
fn container(object: &Object) -> Option<&Container> {
    let (spec, annotations) = match object {
        Object::Pod(pod) => (&pod.spec, Some(&pod.meta.annotations)),
        Object::Workload(workload) => (&workload.template, Some(&workload.template_annotations)),
        Object::Job(job) => (&job.template, None),
        Object::CronJob(job) => (&job.template, None),
        _ => return None,
    };
    let default = annotations.and_then(|annotations| annotations.get(DEFAULT_CONTAINER));
    let containers = || spec.containers.iter().map(|container| &**container);
    let named = containers().find(|container| Some(&container.name) == default);
    named.or_else(|| containers().next())
}

fn pairs(labels: &Labels) -> Vec<String> {
    let labels = labels.iter();
    labels
        .map(|(key, value)| format!("{key}={value}"))
        .collect()
}

/// Returns the selector of an object's pods, as `-l` takes it.
fn selector(object: &Object) -> Option<String> {
    let selector: &Selector = match object {
        Object::Service(service) => return Some(pairs(&service.selector).join(",")),
        Object::Workload(workload) => &workload.selector,
        Object::Job(job) => &job.selector,
        _ => return None,
    };
    let mut terms = pairs(&selector.labels);
    for requirement in selector.expressions.iter() {
        let values: Vec<&str> = requirement.values.iter().map(|value| &**value).collect();
        let key = &requirement.key;
        let values = values.join(",");
        terms.push(match &*requirement.operator {
            "In" => format!("{key} in ({values})"),
            "NotIn" => format!("{key} notin ({values})"),
            "Exists" => key.to_string(),
            "DoesNotExist" => format!("!{key}"),
            _ => return None,
        });
    }
    Some(terms.join(","))
}
