//! Judges requests by the ValidatingAdmissionPolicies in the world. It knows resource rules, match conditions,
//! validations, and parameters that an empty selector picks. It ignores other selectors and variables.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};

use cel::{Context, Program};
use serde_json::{Value, json};

use super::kinds::ServedKind;
use crate::lab::{objects::text, world::World};

/// A write, as a policy sees it.
pub(crate) struct Attributes<'a> {
    /// `CREATE`, `UPDATE` or `DELETE`.
    pub operation: &'static str,
    pub user: &'a str,
    pub kind: &'a ServedKind,
    /// Null for a deletion.
    pub object: &'a Value,
    /// Null for a creation.
    pub old_object: &'a Value,
    pub options: &'a Value,
    pub is_dry_run: bool,
}

impl<'a> Attributes<'a> {
    pub(crate) const fn deleting(user: &'a str, kind: &'a ServedKind, object: &'a Value) -> Self {
        Self {
            operation: "DELETE",
            user,
            kind,
            object: &Value::Null,
            old_object: object,
            options: &Value::Null,
            is_dry_run: false,
        }
    }

    fn name(&self) -> &str {
        let objects = [self.object, self.old_object].into_iter();
        let mut names = objects.filter_map(|object| object["metadata"]["name"].as_str());
        names.next().unwrap_or_default()
    }

    fn matches(&self, rule: &Value) -> bool {
        let lists = |field: &str, value: &str| {
            items(&rule[field]).any(|listed| listed == value || listed == "*")
        };
        lists("operations", self.operation)
            && lists("apiGroups", self.kind.group)
            && lists("resources", self.kind.plural)
            && (rule["resourceNames"].is_null() || lists("resourceNames", self.name()))
    }
}

/// The expressions that were compiled, by their text.
#[derive(Debug, Default)]
pub(crate) struct Programs(Mutex<HashMap<String, Arc<Result<Program, String>>>>);

impl Programs {
    fn evaluate(&self, expression: &str, context: &Context) -> Result<cel::Value, String> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let compile = || Arc::new(Program::compile(expression).map_err(|err| err.to_string()));
        let program = all.entry(expression.into()).or_insert_with(compile).clone();
        drop(all);
        let result = match &*program {
            Ok(program) => program.execute(context).map_err(|err| err.to_string()),
            Err(err) => Err(err.clone()),
        };
        result.map_err(|err| format!("expression '{expression}' resulted in error: {err}"))
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Returns the server's message if a policy denies a request.
pub(crate) fn denial(world: &World, request: &Attributes<'_>) -> Option<String> {
    let denies = |binding: &Value| {
        items(&binding["spec"]["validationActions"]).any(|action| action == "Deny")
    };
    let bindings = world.shared("ValidatingAdmissionPolicyBinding", denies);
    bindings.iter().find_map(|binding| {
        let name = text(binding, "/spec/policyName");
        let policy = world.find("ValidatingAdmissionPolicy", "", name)?;
        let message = judge(world, &policy["spec"], request)?;
        Some(format!(
            "{} \"{}\" is forbidden: ValidatingAdmissionPolicy '{name}' with binding '{}' denied request: {message}",
            request.kind.plural,
            request.name(),
            text(binding, "/metadata/name")
        ))
    })
}

fn judge(world: &World, policy: &Value, request: &Attributes<'_>) -> Option<String> {
    items(&policy["matchConstraints"]["resourceRules"]).find(|rule| request.matches(rule))?;
    let all_params = match policy["paramKind"]["kind"].as_str() {
        Some(kind) => world.shared(kind, |_| true),
        None => vec![Arc::new(Value::Null)],
    };
    let attributes = json!({
        "operation": request.operation,
        "userInfo": {"username": request.user},
        "options": request.options.as_object().cloned().unwrap_or_default(),
        "dryRun": request.is_dry_run,
    });
    let mut context = Context::default();
    context.add_variable("request", &attributes).ok()?;
    context.add_variable("object", request.object).ok()?;
    context.add_variable("oldObject", request.old_object).ok()?;
    all_params.iter().find_map(|params| {
        let mut context = context.new_inner_scope();
        context.add_variable("params", &**params).ok()?;
        match first_violation(&world.programs, policy, &context) {
            Ok(violation) => violation,
            Err(err) => (policy["failurePolicy"] != "Ignore").then_some(err),
        }
    })
}

fn first_violation(
    programs: &Programs,
    policy: &Value,
    context: &Context,
) -> Result<Option<String>, String> {
    let holds = |condition: &Value| {
        let result = programs.evaluate(text(condition, "/expression"), context);
        result.map(|value| value == cel::Value::Bool(true))
    };
    for condition in items(&policy["matchConditions"]) {
        if !holds(condition)? {
            return Ok(None);
        }
    }
    for validation in items(&policy["validations"]) {
        if holds(validation)? {
            continue;
        }
        let computed = programs.evaluate(text(validation, "/messageExpression"), context);
        return Ok(Some(match (computed, validation["message"].as_str()) {
            (Ok(cel::Value::String(message)), _) => message.to_string(),
            (_, Some(message)) => message.into(),
            _ => format!("failed expression: {}", text(validation, "/expression")),
        }));
    }
    Ok(None)
}
