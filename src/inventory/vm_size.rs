//! The size of a VM, wherever it is defined.

use super::Inventory;
use crate::domain::{Vm, VmSize};

impl Inventory {
    /// The size of the running instance, else of the instancetype, else of the template.
    /// `None` where the instancetype could not be read.
    pub(crate) fn vm_size(&self, vm: &Vm) -> Option<VmSize> {
        let vmi = self.vmis.get(&vm.meta.key).filter(|vmi| !vmi.has_ended());
        vmi.and_then(|vmi| vmi.size())
            .or_else(|| self.declared_vm_size(vm))
    }

    /// The size that the VM's next instance gets.
    pub(crate) fn declared_vm_size(&self, vm: &Vm) -> Option<VmSize> {
        let (instancetype, _) = &vm.instance_type;
        if !instancetype.is_empty() {
            return self
                .revision_size(vm)
                .or_else(|| self.instancetype_size(vm));
        }
        let vcpus = vm.spec.vcpus();
        let memory = vm.spec.memory;
        (!memory.is_zero()).then_some(VmSize { vcpus, memory })
    }

    /// A VM keeps the copy of its instancetype that KubeVirt made for it, even if the original changes.
    fn revision_size(&self, vm: &Vm) -> Option<VmSize> {
        let name = vm.instancetype_revision.as_ref()?;
        let revision = self.revisions.find(vm.meta.namespace(), name)?;
        revision.instancetype_size.as_deref().copied()
    }

    fn instancetype_size(&self, vm: &Vm) -> Option<VmSize> {
        // singular or plural, in any case; the default is the cluster-wide kind
        let kind = vm.instancetype_kind.to_lowercase();
        let (kind, namespace) = if kind.starts_with("virtualmachineinstancetype") {
            ("VirtualMachineInstancetype", &**vm.meta.namespace())
        } else {
            ("VirtualMachineClusterInstancetype", "")
        };
        let (name, _) = &vm.instance_type;
        let instancetype = self.custom(kind)?.find(namespace, name)?;
        VmSize::of_instancetype(&instancetype.body)
    }
}
