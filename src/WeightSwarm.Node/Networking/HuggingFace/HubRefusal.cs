using System.Net;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Maps a hub's error responses to user-facing errors, based on the status and error headers.</summary>
internal static class HubRefusal
{
    /// <summary>Returns the error, with a remedy; null if the response is not a rejection.</summary>
    public static ControlException? Of(HttpResponseMessage response, HubChoice asked, bool hasToken)
    {
        var (code, message) = (Header(response, "X-Error-Code"), Header(response, "X-Error-Message"));
        return response.StatusCode switch
        {
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden when code == "GatedRepo" => Gated(asked, hasToken),
            HttpStatusCode.Forbidden when message.Contains("disabled", StringComparison.OrdinalIgnoreCase) =>
                Disabled(asked),
            HttpStatusCode.NotFound when code == "RevisionNotFound" => new ControlException(
                ControlExit.NotFound, "no-such-revision",
                $"{asked.Model} has no revision '{asked.Revision}': see {asked.Hub.PageOf(asked.Model)}"),
            HttpStatusCode.Gone => new ControlException(
                ControlExit.NotFound, "gone", $"{asked.Model} was removed from {asked.Hub}"),
            // Hubs do not reveal to outsiders whether a private model exists.
            HttpStatusCode.NotFound or HttpStatusCode.Unauthorized => new ControlException(
                ControlExit.NotFound, "no-such-model",
                $"{asked.Hub} has no model {asked.Model} that is public: it never existed, or was removed or made " +
                $"private; check the name" + (hasToken ? " and your token" : "")),
            HttpStatusCode.Forbidden or HttpStatusCode.UnavailableForLegalReasons => new ControlException(
                ControlExit.Refused, "refused",
                $"{asked.Hub} denied access to {asked.Model} with status {(int)response.StatusCode}"
                    + (message.Length > 0 ? $": {message}" : "")),
            _ => null,
        };
    }

    /// <summary>The error for a model whose terms must be accepted first.</summary>
    public static ControlException Gated(HubChoice asked, bool hasToken) => new(
        ControlExit.Refused, "gated",
        $"{asked.Model} is a gated model: accept its terms on {asked.Hub.PageOf(asked.Model)}"
            + (hasToken ? " with the account that your token belongs to"
                : asked.IsTrusted ? ", set HF_TOKEN to your token (with HF_HUB_DISABLE_IMPLICIT_TOKEN unset)"
                : $", set HF_TOKEN to a token for that site, specify the site with --hub " +
                    $"{ShellText.Word(asked.Hub.ToString())}")
            + ", and add it again");

    /// <summary>The error for a model that the hub has taken down.</summary>
    public static ControlException Disabled(HubChoice asked) => new(
        ControlExit.Refused, "disabled", $"{asked.Hub} has disabled {asked.Model}; its files cannot be downloaded");

    private static string Header(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : "";
}
