---- MODULE SVG ----
\* Specifications draw their states only for TLC's output, so none of this is needed to check or follow them.
SVGElem(name, attributes, children, text) == UNSUPPORTED
Line(x1, y1, x2, y2, attributes) == UNSUPPORTED
Circle(x, y, radius, attributes) == UNSUPPORTED
Rect(x, y, width, height, attributes) == UNSUPPORTED
Text(x, y, text, attributes) == UNSUPPORTED
Image(x, y, width, height, link, attributes) == UNSUPPORTED
Group(children, attributes) == UNSUPPORTED
Svg(children, attributes) == UNSUPPORTED
SVGDoc(children, x, y, width, height, attributes) == UNSUPPORTED
SVGElemToString(element) == UNSUPPORTED
NodeOfRingNetwork(x, y, radius, n, m) == UNSUPPORTED
NodesOfDirectedMultiGraph(nodes, edges, options) == UNSUPPORTED
PointOnLine(from, to, segment) == UNSUPPORTED
SVGSerialize(svg, prefix, frame) == UNSUPPORTED
====
