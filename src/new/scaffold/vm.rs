//! The files of a new KubeVirt VM.

use serde_json::{Value, json};

use super::{
    Destination, Placement, Purpose, Scaffold, ScaffoldError, Site, Syntax,
    layout::NamespaceIn,
    network::Networks,
    resources,
    storage::{Disk, Usage},
    template::{Template, render_all, template},
};
use crate::insight::capacity::WorkloadRequest;

const TEMPLATES: [Template; 2] = [
    template!("vm", "virtualmachine"),
    template!("vm", "networkpolicy"),
];
/// The prefixes of the types of SSH public keys.
const KEY_TYPES: [&str; 3] = ["ssh-", "ecdsa-", "sk-"];
/// KubeVirt rejects inline cloud-init user data over 2,048 bytes. The rest of it takes up to 200.
const MAX_KEY_BYTES: usize = 1848;

/// Options for a VM.
#[derive(Clone, Debug)]
pub(crate) struct VmOptions {
    pub size: String,
    /// The size of the root disk.
    pub disk: String,
    pub storage_class: Option<String>,
    /// The container disk to import.
    pub image: Option<String>,
    /// The PVC to clone, as `NAMESPACE/NAME`.
    pub clone: Option<String>,
    /// `pod`, or a NetworkAttachmentDefinition.
    pub network: Option<String>,
    /// SSH public keys, one a line.
    pub ssh_keys: String,
}

/// Generates the files of a VM.
pub(crate) fn vm(
    site: Site<'_>,
    destination: &Destination,
    options: &VmOptions,
) -> Result<Scaffold, ScaffoldError> {
    let placement = Placement::choose(site, destination, Purpose::Vm)?;
    let Destination {
        name, namespace, ..
    } = &placement.destination;
    let mut notes = Vec::new();
    let size = resources::named(site.profile, &options.size, true)?;
    let disk_size = Syntax::Bytes.check("--disk", &options.disk)?;
    let class = options.storage_class.as_deref();
    let disk = Disk::choose(site, namespace, Usage::VmDisk, disk_size, class, &mut notes)?;
    let image = options
        .image
        .as_deref()
        .map(|image| image.trim_start_matches("docker://"));
    let values = json!({
        "name": name,
        "namespace": namespace,
        "api_version": site.api_version("VirtualMachine", "kubevirt.io/v1", &mut notes),
        "networks": Networks::choose(site, namespace, options.network.as_deref(), &mut notes)?,
        "cores": size.cpu.value(),
        "memory": size.memory.in_manifest(),
        "disk": disk,
        "image": Syntax::Image.check_optional("--image", image)?,
        "clone": options.clone.as_deref().map(clone_source).transpose()?,
        "ssh_keys": public_keys(&options.ssh_keys)?,
    });
    if site.inventory.vms.find(namespace, name).is_some() {
        notes.push(format!(
            "VM {namespace}/{name} exists in the cluster. Argo CD would change it."
        ));
    }
    let namespace_in = match values["clone"]["namespace"].as_str() {
        Some(source) if source != namespace.as_str() => {
            notes.push(format!(
                "A Role in {source} lets the default ServiceAccount of {namespace} clone that PVC, and no other. Argo CD applies the Role."
            ));
            NamespaceIn::Base(render_all(&[template!("vm", "clone-permission")], &values)?)
        }
        _ => NamespaceIn::Overlay,
    };
    let mut scaffold = Scaffold {
        files: render_all(&TEMPLATES, &values)?,
        notes,
        request: Some(WorkloadRequest {
            count: 1,
            size,
            storage: disk.per_replica(site, 1),
            namespace: namespace.as_str().into(),
            ..WorkloadRequest::default()
        }),
        ..Scaffold::default()
    };
    placement.lay_out(site, namespace_in, &mut scaffold)?;
    scaffold
        .steps
        .push(format!("virtctl console {name} -n {namespace}"));
    Ok(scaffold)
}

fn clone_source(text: &str) -> Result<Value, ScaffoldError> {
    let (namespace, name) = text.split_once('/').ok_or(ScaffoldError::Invalid {
        origin: "--clone",
        expected: "NAMESPACE/PVC",
    })?;
    Ok(json!({
        "namespace": Syntax::Label.check("--clone", namespace)?,
        "name": Syntax::Subdomain.check("--clone", name)?,
    }))
}

/// Returns the keys in a text. Anything but public keys and comments is an error, so that a private
/// key is never written.
fn public_keys(text: &str) -> Result<Vec<&str>, ScaffoldError> {
    let lines = text.lines().map(str::trim);
    let keys: Vec<&str> = lines
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .collect();
    let is_public = |key: &&str| {
        key.split_once(' ').is_some_and(|(key_type, data)| {
            KEY_TYPES.iter().any(|prefix| key_type.starts_with(prefix)) && data.starts_with("AAAA")
        })
    };
    let expected = if keys.is_empty() || !keys.iter().all(is_public) {
        "a file with SSH public keys only, such as ~/.ssh/id_ed25519.pub"
    } else if keys
        .iter()
        .map(|key| key.len() + "  - \"\"\n".len())
        .sum::<usize>()
        > MAX_KEY_BYTES
    {
        "fewer or shorter keys: KubeVirt accepts 2,048 bytes of cloud-init user data"
    } else {
        return Ok(keys);
    };
    Err(ScaffoldError::Invalid {
        origin: "--ssh-key",
        expected,
    })
}
