//! Prints a tree with parentheses around every node.

use misrule_tla::syntax::{Bound, Expr, Kind, Name, Unit};

pub(crate) fn shape(expr: &Expr) -> String {
    let names = |names: &[Name]| names.iter().map(|name| name.text.clone()).collect::<Vec<_>>().join(" ");
    let bound = |bound: &Bound| {
        let names = if bound.tuple { format!("<{}>", names(&bound.names)) } else { names(&bound.names) };
        bound.set.as_ref().map_or(names.clone(), |set| format!("{names}:{}", shape(set)))
    };
    let head = match &expr.kind {
        Kind::Number(number) => return number.to_string(),
        Kind::String(text) => return format!("{text:?}"),
        Kind::Unsupported(_) => return "?".to_owned(),
        Kind::Apply(path) => {
            let parts = path.iter().map(|part| match part.arguments.as_slice() {
                [] => part.name.text.clone(),
                arguments => node(&part.name.text, arguments.iter()),
            });
            return parts.collect::<Vec<_>>().join("!");
        }
        Kind::Forall(bounds, body)
        | Kind::Exists(bounds, body)
        | Kind::Map(bounds, body)
        | Kind::Function(bounds, body) => {
            let bounds: Vec<_> = bounds.iter().map(bound).collect();
            return format!("({} {} {})", variant(expr), bounds.join(" "), shape(body));
        }
        Kind::Choose(one, body) | Kind::Filter(one, body) => {
            return format!("({} {} {})", variant(expr), bound(one), shape(body));
        }
        Kind::Lambda(own, _) | Kind::TemporalQuantifier(own, _) => {
            format!("{} {}", variant(expr), names(own))
        }
        Kind::Record(fields) | Kind::Records(fields) => {
            format!(
                "{} {}",
                variant(expr),
                names(&fields.iter().map(|field| field.0.clone()).collect::<Vec<_>>())
            )
        }
        _ => variant(expr),
    };
    node(&head, children(expr).into_iter())
}

fn node<'a>(head: &str, children: impl Iterator<Item = &'a Expr>) -> String {
    format!("({})", std::iter::once(head.to_owned()).chain(children.map(shape)).collect::<Vec<_>>().join(" "))
}

/// The name of the expression's [`Kind`].
pub(crate) fn variant(expr: &Expr) -> String {
    format!("{:?}", expr.kind).split('(').next().unwrap_or_default().to_owned()
}

pub(crate) fn children(expr: &Expr) -> Vec<&Expr> {
    match &expr.kind {
        Kind::Number(_) | Kind::String(_) | Kind::Unsupported(_) => Vec::new(),
        Kind::Apply(path) => path.iter().flat_map(|part| &part.arguments).collect(),
        Kind::And(items)
        | Kind::Or(items)
        | Kind::Product(items)
        | Kind::Compose(items)
        | Kind::Set(items)
        | Kind::Tuple(items) => items.iter().collect(),
        Kind::If(parts) => parts.iter().collect(),
        Kind::Case(arms, other) => arms.iter().flat_map(|(a, b)| [a, b]).chain(other.as_deref()).collect(),
        Kind::Let(units, body) => expressions(units).into_iter().chain([&**body]).collect(),
        Kind::Forall(bounds, body)
        | Kind::Exists(bounds, body)
        | Kind::Map(bounds, body)
        | Kind::Function(bounds, body) => {
            bounds.iter().flat_map(|bound| &bound.set).chain([&**body]).collect()
        }
        Kind::Choose(bound, body) | Kind::Filter(bound, body) => bound.set.iter().chain([&**body]).collect(),
        Kind::TemporalQuantifier(_, body) | Kind::Lambda(_, body) => vec![body],
        Kind::Record(fields) | Kind::Records(fields) => fields.iter().map(|field| &field.1).collect(),
        Kind::Except(base, updates) => {
            let parts = updates.iter().flat_map(|update| update.path.iter().chain([&update.value]));
            std::iter::once(&**base).chain(parts).collect()
        }
        Kind::Functions(pair)
        | Kind::Index(pair)
        | Kind::MayStep(pair)
        | Kind::MustStep(pair)
        | Kind::WeakFairness(pair)
        | Kind::StrongFairness(pair) => pair.iter().collect(),
    }
}

/// The outermost expressions of these units.
pub(crate) fn expressions(units: &[Unit]) -> Vec<&Expr> {
    let of_units = units.iter().flat_map(|unit| match unit {
        Unit::Constants(_) | Unit::Variables(_) | Unit::Recursive(_) => Vec::new(),
        Unit::Definition(definition) => vec![&definition.body],
        Unit::Instance(instance) => instance.substitutions.iter().map(|pair| &pair.1).collect(),
        Unit::Assume(_, expr) | Unit::Theorem(_, expr) => vec![expr],
        Unit::Module(module) => expressions(&module.units),
    });
    of_units.collect()
}
