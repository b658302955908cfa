using System.Net;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>What a hub's refusal means, by its status and the headers that say more.</summary>
internal static class HubRefusal
{
    /// <summary>The reason for whoever wants the model, with the remedy; null for an answer that is none.</summary>
    /// <param name="response">The hub's answer.</param>
    /// <param name="asked">What was asked for.</param>
    /// <param name="hasToken">Whether a token was sent.</param>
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
            // A hub does not tell strangers whether a private model exists.
            HttpStatusCode.NotFound or HttpStatusCode.Unauthorized => new ControlException(
                ControlExit.NotFound, "no-such-model",
                $"{asked.Hub} has no model {asked.Model} for everybody: it never had, or it was removed or made "
                    + "private; check the name" + (hasToken ? ", and your token" : "")),
            HttpStatusCode.Forbidden or HttpStatusCode.UnavailableForLegalReasons => new ControlException(
                ControlExit.Refused, "refused",
                $"{asked.Hub} refuses {asked.Model} with {(int)response.StatusCode}"
                    + (message.Length > 0 ? $": {message}" : "")),
            _ => null,
        };
    }

    /// <summary>Terms have to be accepted before it is given.</summary>
    public static ControlException Gated(HubChoice asked, bool hasToken) => new(
        ControlExit.Refused, "gated",
        $"{asked.Model} is given only to those who accept its terms: accept them on {asked.Hub.PageOf(asked.Model)}"
            + (hasToken ? " with the account of your token"
                : asked.IsTrusted ? ", and give your token in HF_TOKEN (with HF_HUB_DISABLE_IMPLICIT_TOKEN unset)"
                : $", set HF_TOKEN to a token for that site, name it with --hub {ShellText.Word(asked.Hub.ToString())}")
            + ", and add it again");

    /// <summary>The hub has taken it down.</summary>
    public static ControlException Disabled(HubChoice asked) => new(
        ControlExit.Refused, "disabled", $"{asked.Hub} has disabled {asked.Model}, and gives its files to nobody");

    private static string Header(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : "";
}
