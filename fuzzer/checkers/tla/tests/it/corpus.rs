//! SANY's syntax corpus: each case is a text, and either `:error` or its tree.

use crate::shape::{children, expressions};
use crate::support::{files, shared};
use misrule_tla::syntax::{Expr, Kind, parse};

struct Case {
    title: String,
    text: String,
    tree: String,
}

fn cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for path in files(&shared("syntax"), "txt") {
        let mut parts = vec![String::new()];
        for line in std::fs::read_to_string(path).expect("a text").lines() {
            if line.ends_with("=|||") || line.ends_with("-|||") {
                parts.push(String::new());
            } else {
                parts.last_mut().expect("a part").extend([line, "\n"]);
            }
        }
        let (triples, rest) = parts[1..].as_chunks();
        assert!(rest.is_empty());
        cases.extend(triples.iter().cloned().map(|[title, text, tree]| Case { title, text, tree }));
    }
    cases
}

#[test]
#[ignore = "needs ../shared"]
fn accepts_and_rejects_as_the_corpus_says() {
    let cases = cases();
    assert!(cases.len() >= 249, "{}", cases.len());
    let wrong = cases.iter().filter_map(|case| {
        let result = parse(&case.text, 0).map(drop);
        (result.is_err() != case.title.contains(":error")).then(|| format!("{}{result:?}", case.title))
    });
    assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
}

/// A node of the corpus's trees.
struct Node {
    kind: String,
    children: Vec<Node>,
}

fn read_tree(text: &str) -> Node {
    let mut open = vec![Node { kind: String::new(), children: Vec::new() }];
    for word in text.replace(')', " ) ").split_whitespace() {
        if let Some(kind) = word.strip_prefix('(') {
            open.push(Node { kind: kind.to_owned(), children: Vec::new() });
        } else if word == ")" {
            let node = open.pop().expect("an open node");
            open.last_mut().expect("a parent").children.push(node);
        }
    }
    open.remove(0)
}

/// Nodes that are a node of ours too.
const EXPRESSIONS: &str = "identifier_ref boolean string prev_func_val nat_number real_number binary_number
    octal_number hex_number nat_number_set int_number_set real_number_set string_set boolean_set bound_op
    bound_infix_op bound_prefix_op bound_postfix_op bound_nonfix_op conj_list disj_list if_then_else case
    let_in choose lambda bounded_quantification unbounded_quantification finite_set_literal set_filter
    set_map tuple_literal function_literal set_of_functions record_literal set_of_records
    step_expr_or_stutter step_expr_no_stutter fairness";

/// Nodes for which our tree has another shape, or none.
const DIFFERENT: &str =
    "theorem use_or_hide prefixed_op subexpression function_definition function_evaluation
    record_value except instance extends";

fn is_among(node: &Node, kinds: &str) -> bool {
    kinds.split_whitespace().any(|kind| kind == node.kind)
}

fn is_comparable(node: &Node) -> bool {
    let shares_a_set = node.kind == "quantifier_bound" && node.children.len() > 3;
    !is_among(node, DIFFERENT) && !shares_a_set && node.children.iter().all(is_comparable)
}

/// A pair of parentheses for each expression.
fn their_nesting(node: &Node) -> String {
    let symbols = "infix_op_symbol prefix_op_symbol postfix_op_symbol";
    let (skipped, applies) = match node.kind.as_str() {
        "bound_op" | "bound_nonfix_op" => (1, true),
        "label" => (node.children.len() - 1, false),
        _ => (0, false),
    };
    let of_child =
        |child| if applies && is_among(child, symbols) { "()".to_owned() } else { their_nesting(child) };
    let inner: String = node.children.iter().skip(skipped).map(of_child).collect();
    if is_among(node, EXPRESSIONS) { format!("({inner})") } else { inner }
}

fn our_nesting(expr: &Expr, text: &str) -> String {
    let mut items = children(expr);
    items.sort_by_key(|item| item.span);
    let inner = items.iter().map(|item| our_nesting(item, text));
    // The corpus nests a chain to the left.
    let before =
        |item: &&Expr| text[expr.span.start as usize..item.span.start as usize].trim_start_matches('(');
    let is_chain = matches!(expr.kind, Kind::And(_) | Kind::Or(_) | Kind::Product(_) | Kind::Compose(_))
        && items.first().is_some_and(|first| before(first).trim().is_empty());
    if is_chain {
        return inner.reduce(|left, right| format!("({left}{right})")).unwrap_or_default();
    }
    format!("({})", inner.collect::<String>())
}

#[test]
#[ignore = "needs ../shared"]
fn expressions_nest_as_the_corpus_says() {
    let cases = cases();
    let mut compared = 0;
    for Case { title, text, tree } in cases.iter().filter(|case| !case.title.contains(":error")) {
        let tree = read_tree(tree);
        if is_comparable(&tree) {
            let parsed = parse(text, 0).unwrap();
            let ours = expressions(&parsed.modules[0].units).into_iter().map(|expr| our_nesting(expr, text));
            assert_eq!(ours.collect::<String>(), their_nesting(&tree), "{title}");
            compared += 1;
        }
    }
    assert!(compared >= 150, "{compared}");
}
