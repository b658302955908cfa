using System.Net;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Parses the dashboard's own HTML, which quotes every attribute value and omits no end tag.</summary>
internal static partial class HtmlTree
{
    private static readonly string[] _voidElements = ["br", "col", "hr", "img", "input", "link", "meta", "wbr"];

    public static XElement Parse(string html)
    {
        var document = new XElement("document");
        var open = document;
        foreach (Match token in TokenPattern().Matches(html))
        {
            var (name, attributes) = (token.Groups["name"].Value, token.Groups["attributes"].Value);
            if (name.Length == 0) open.Add(WebUtility.HtmlDecode(token.Value));
            else if (token.Groups["end"].Success) open = open.AncestorsAndSelf(name).First().Parent!;
            else
            {
                var element = new XElement(name, AttributePattern().Matches(attributes).Select(
                    pair => new XAttribute(pair.Groups[1].Value, WebUtility.HtmlDecode(pair.Groups[2].Value))));
                open.Add(element);
                if (!_voidElements.Contains(name) && !attributes.EndsWith('/')) open = element;
            }
        }
        return document;
    }

    /// <summary>Returns the visible text, with runs of white space collapsed.</summary>
    public static string GetText(this XElement element) => SpacePattern().Replace(element.Value, " ").Trim();

    /// <summary>Returns an attribute's value; null if it is absent.</summary>
    public static string? GetAttribute(this XElement element, string name) => element.Attribute(name)?.Value;

    [GeneratedRegex("<(?<end>/)?(?<name>[a-zA-Z0-9]+)(?<attributes>[^>]*)>|[^<]+")]
    private static partial Regex TokenPattern();

    [GeneratedRegex("([a-zA-Z][a-zA-Z0-9-]*)(?:=\"([^\"]*)\")?")]
    private static partial Regex AttributePattern();

    [GeneratedRegex(@"\s+")]
    private static partial Regex SpacePattern();
}
