//! Divides the states of a Rust model into parts, by the names of their fields.

use super::file::Counterexample;
use super::formats::{Behavior, Problem};
use super::parts::Parts;
use misrule_host::exit::Error;
use misrule_world::NodeId;
use misrule_world::scenario::ModelFields;

/// The node of a field such as `n1.role`, `1.role` or `t1.n2.state`.
fn node(field: &str) -> Option<NodeId> {
    let (owners, _) = field.rsplit_once('.')?;
    let named = owners.split('.').find_map(|owner| owner.strip_prefix('n')?.parse::<NodeId>().ok());
    named.or_else(|| owners.split('.').next()?.parse().ok())?.checked_sub(1)
}

/// The word by which `--view` picks a field.
fn word(field: &str) -> &str {
    field.rsplit('.').next().unwrap_or(field)
}

fn distinct<'a>(names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut seen = std::collections::BTreeSet::new();
    names.filter(|name| seen.insert(*name)).collect()
}

/// The fields that are compared. By default, those that come and go are left out, and so are those of no
/// node: they mostly hold messages, of which the code has others than the shortest path.
fn picked<'a>(behavior: &'a Behavior, views: &[String]) -> Result<Vec<&'a str>, Error> {
    let mut all = distinct(behavior.states.iter().flat_map(|state| &state.fields).map(|field| &*field.name));
    let picks = |view: &String, field: &str| view == field || view == word(field);
    if let Some(view) = views.iter().find(|view| !all.iter().any(|field| picks(view, field))) {
        return Err(Error::unknown("field", view, distinct(all.into_iter().map(word))));
    }
    if views.is_empty() {
        all.retain(|field| behavior.states.iter().all(|state| state.field(field).is_some()));
        if all.iter().any(|field| node(field).is_some()) {
            all.retain(|field| node(field).is_some());
        }
    } else {
        all.retain(|field| views.iter().any(|view| picks(view, field)));
    }
    Ok(all)
}

/// `known` are the fields of the model's own initial state; none if it could not show them.
pub(super) fn divide(
    file: &Counterexample,
    behavior: &Behavior,
    known: &[String],
    nodes: usize,
    views: &[String],
) -> Result<Parts, Error> {
    let picked = picked(behavior, views)?;
    let mut initial = behavior.states[0].fields.iter().filter(|field| picked.contains(&&*field.name));
    if let Some(field) =
        initial.find(|field| !known.is_empty() && !known.iter().any(|own| *own == *field.name))
    {
        let message = format!(
            "the target's model has no field `{}`; check the same model, with the same settings",
            field.name
        );
        return Err(file.error(&Problem::new(field.at, message)));
    }
    let is_lacking = |own: &&String| {
        let is_alike =
            |field: &&str| word(field) == word(own) && node(field).is_some() && node(own).is_some();
        picked.iter().any(is_alike) && behavior.states[0].field(own).is_none()
    };
    if let Some(own) = known.iter().find(is_lacking) {
        let message = format!("this state lacks `{own}`; check the same model, with the same settings");
        return Err(file.error(&Problem::new(behavior.states[0].at, message)));
    }
    let part =
        |field: &str| node(field).map(usize::from).filter(|node| *node < nodes).map_or(0, |node| node + 1);
    let fields = ModelFields(picked.iter().map(|field| ((*field).to_owned(), part(field))).collect());
    let mut digests = vec![vec![0; 1 + nodes]; behavior.states.len()];
    for (state, parts) in behavior.states.iter().zip(&mut digests) {
        for field in &state.fields {
            fields.add(parts, &field.name, &field.value);
        }
    }
    Ok(Parts {
        digests,
        nodes: std::iter::once(None).chain((0..).map(Some).take(nodes)).collect(),
        fields: Some(fields),
        views: distinct(picked.into_iter().map(word)).into_iter().map(str::to_owned).collect(),
        renamed: Vec::new(),
        other_start: None,
    })
}
