//! What the binary, the tests and the benchmarks use beyond the documented API. It can change in any release.
#![allow(missing_docs)]

pub use crate::cli::main;

pub mod changes {
    pub mod replan {
        pub use crate::changes::replan::{ServerPlanner, plan_again};
    }

    pub mod writer {
        pub use crate::changes::writer::{executor, kube_writer};
    }
}

pub mod cli {
    pub use crate::cli::Cli;
}

pub mod config {
    pub use crate::config::profile;
}

pub mod context {
    pub use crate::context::{Ctx, Globals};
}

pub mod domain {
    pub use crate::domain::{
        App, AppResource, AppVia, Claim, Conditions, Custom, Denial, DiffLine, DisruptionBudget,
        Freshness, Guest, GuestKind, Health, Key, Kind, Labels, LogBook, LogKey, Node, Object,
        ObjectRef, Phase, Pod, ProbeOutcome, ProbeResult, ProbeState, Profile, PveNode, PveState,
        Quantity, Snapshot, Subject, SyncStatus, Text, Time, Vm,
    };
}

pub mod gate {
    pub use crate::gate::{
        ArgoWriter, Authorized, Change, Confirmation, DataAtRisk, DryRun, Executed, Executor,
        GateError, Glass, ImpactLevel, ImpactLine, KubeWriter, OperationPlan, Origin, Outcome,
        Planner, PveWriter, Refusal, Rules, Stop, SyncOptions, Target, Tier, Writer, plan_change,
        plan_operation,
    };

    pub mod command {
        pub use crate::gate::command::{Verdict, judge_line, judge_words, lex, plan_command};
    }

    pub mod operation {
        pub use crate::gate::operation::{
            AppOperation, GuestOperation, JobOperation, NodeOperation, ObjectOperation, Operation,
            PodOperation, StorageOperation, VmOperation, WorkloadOperation,
        };
    }
}

pub mod insight {
    pub use crate::insight::{StageStatus, is_sealing_controller, storage_path};

    pub mod capacity {
        pub use crate::insight::capacity::{
            Answer, Forecast, Level, WorkloadRequest, what_if, with_reserve,
        };
    }

    pub mod diagnosis {
        pub use crate::insight::diagnosis::{
            Cause, Check, CheckResult, Diagnosis, DiagnosisInput, LOG_TOPICS, LogContext, Origin,
            Runbooks, bundled_runbooks, diagnose, parse_runbooks,
        };
    }

    pub mod incidents {
        pub use crate::insight::incidents::{
            Incident, Scan, Severity, incident_of, survey, survey_with,
        };
    }

    pub mod policy {
        pub use crate::insight::policy::{
            Catalogue, Evaluation, Extras, Finding, Question, Suppression, judge,
        };
    }

    pub mod symptoms {
        pub use crate::insight::symptoms::symptoms;
    }

    pub mod timeline {
        pub use crate::insight::timeline::{ChangeKind, TimedChange, timeline};
    }
}

pub mod inventory {
    pub use crate::inventory::{
        Identity, Inventory, ObjectChange, SourceId, SourceState, SourceStatus, Update,
    };
}

pub mod journal {
    pub use crate::journal::{EntryKind, Journal, Record, Registry};
}

pub mod lab {
    pub use crate::lab::{
        ArgoAccount, ArgoWear, Options, PveAccount, PveRelease, PveSetup, Running, Scale, Scenario,
        start,
    };
}

pub mod snapshot {
    pub use crate::snapshot::{Snapshot, live};
}

pub mod sources {
    pub use crate::sources::RequestTimeout;

    pub mod argocd {
        pub use crate::sources::argocd::{
            ArgoSettings, Credentials, Session, application, details, follow, follow_apart,
            session_token,
        };
    }

    pub mod dump {
        pub use crate::sources::dump::{CaptureExtras, Dump, manifests, read};
    }

    pub mod kube {
        pub use crate::sources::kube::{
            KubeSettings, KubeSource, Logins, Preview, ReadMode, follow_with, read_list,
        };
    }

    pub mod probe {
        pub use crate::sources::probe::{ProbeSettings, follow};
    }

    pub mod proxmox {
        pub use crate::sources::proxmox::{
            Credentials, HostReads, ProxmoxSettings, follow, task_log,
        };
    }
}

pub mod tui {
    pub use crate::tui::{
        App, Background, ContextSwitch, Event, Job, Keymap, StartMode, Theme, apply, masked_view,
    };
}

pub mod yaml {
    pub use crate::yaml::{ReadError, manifests};
}
