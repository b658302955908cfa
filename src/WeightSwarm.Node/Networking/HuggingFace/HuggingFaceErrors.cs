using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Maps Hugging Face error responses to user-facing errors, based on the status and error headers.</summary>
internal static class HuggingFaceErrors
{
    /// <summary>Converts a rejection response to a user-facing error with a remedy; null for other responses.</summary>
    public static ControlException? FromResponse(
        HttpResponseMessage response, HuggingFaceModelReference target, bool hasToken)
    {
        var (code, message) = (GetHeader(response, "X-Error-Code"), GetHeader(response, "X-Error-Message"));
        return response.StatusCode switch
        {
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden when code == "GatedRepo" => Gated(target, hasToken),
            HttpStatusCode.Forbidden when message.Contains("disabled", StringComparison.OrdinalIgnoreCase) =>
                Disabled(target),
            HttpStatusCode.NotFound when code == "RevisionNotFound" => new ControlException(
                ControlExit.NotFound, "no-such-revision",
                $"{target.Model} has no revision '{target.Revision}': see {target.Hub.GetPageUrl(target.Model)}"),
            HttpStatusCode.Gone => new ControlException(
                ControlExit.NotFound, "gone", $"{target.Model} was removed from {target.Hub}"),
            // Hubs do not reveal to outsiders whether a private model exists.
            HttpStatusCode.NotFound or HttpStatusCode.Unauthorized => new ControlException(
                ControlExit.NotFound, "no-such-model",
                $"{target.Hub} has no model {target.Model} that is public: it never existed, or was removed or made " +
                "private; check the name" + (hasToken ? " and your token" : "")),
            HttpStatusCode.Forbidden or HttpStatusCode.UnavailableForLegalReasons => new ControlException(
                ControlExit.Refused, "refused",
                $"{target.Hub} denied access to {target.Model} with status {(int)response.StatusCode}"
                    + (message.Length > 0 ? $": {message}" : "")),
            _ => null,
        };
    }

    /// <summary>The error for a model whose terms must be accepted first.</summary>
    public static ControlException Gated(HuggingFaceModelReference target, bool hasToken) => new(
        ControlExit.Refused, "gated",
        $"{target.Model} is a gated model: accept its terms on {target.Hub.GetPageUrl(target.Model)}"
            + (hasToken ? " with the account that your token belongs to"
                : target.IsTrusted ? ", set HF_TOKEN to your token (with HF_HUB_DISABLE_IMPLICIT_TOKEN unset)"
                : ", set HF_TOKEN to a token for that site, specify the site with --hub " +
                    $"{ShellQuoting.Quote(target.Hub.ToString())}")
            + ", and add it again");

    public static ControlException Disabled(HuggingFaceModelReference target) => new(
        ControlExit.Refused, "disabled", $"{target.Hub} has disabled {target.Model}; its files cannot be downloaded");

    private static string GetHeader(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : "";
}
