using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>Maps Hugging Face error responses to user-facing errors, based on the status and error headers.</summary>
public static class HubErrors
{
    private const string RenewToken = "renew the token with `hf auth login` or in HF_TOKEN";

    /// <summary>Converts a rejection response to a user-facing error with a remedy; null for other responses.</summary>
    internal static CommandException? FromResponse(
        HttpResponseMessage response, HubModelReference target, bool hasToken, bool isTokenRejected = false)
    {
        if (HttpRangeResponseValidator.IsGated(response))
            return isTokenRejected ? GatedWithRejectedToken(target) : Gated(target, hasToken);
        var (code, message) = (GetHeader(response, "X-Error-Code"), GetHeader(response, "X-Error-Message"));
        return response.StatusCode switch
        {
            HttpStatusCode.Forbidden when message.Contains("disabled", StringComparison.OrdinalIgnoreCase) =>
                Disabled(target),
            HttpStatusCode.NotFound when code == "RevisionNotFound" => new CommandException(
                ErrorCode.NoSuchRevision,
                $"{target.Model} has no revision '{target.Revision}': see {target.Hub.GetPageUrl(target.Model)}"
                    + SuggestSearch(target)),
            HttpStatusCode.Gone => new CommandException(
                ErrorCode.Gone, $"{target.Model} was removed from {target.Hub}{SuggestSearch(target)}"),
            HttpStatusCode.NotFound or HttpStatusCode.Unauthorized when isTokenRejected => new CommandException(
                ErrorCode.NoSuchModel,
                $"{target.Hub} rejected your token, which may have expired, and does not offer {target.Model} " +
                $"without one: check the name, and {RenewToken}{SuggestSearch(target)}"),
            // Hubs do not reveal to outsiders whether a private model exists.
            HttpStatusCode.NotFound or HttpStatusCode.Unauthorized => new CommandException(
                ErrorCode.NoSuchModel,
                $"{target.Hub} has no {target.Kind} {target.Model} that is public: it never existed, or was removed " +
                "or made private; check the name" + (hasToken ? " and your token" : "") + SuggestSearch(target)),
            HttpStatusCode.Forbidden or HttpStatusCode.UnavailableForLegalReasons => new CommandException(
                ErrorCode.Refused,
                $"{target.Hub} denied access to {target.Model} with status {(int)response.StatusCode}"
                    + (message.Length > 0 ? $": {message}" : "")),
            _ => null,
        };
    }

    internal static CommandException Gated(HubModelReference target, bool hasToken) => new(
        ErrorCode.Gated,
        $"{target.Model} is a gated {target.Kind}: accept its terms on {target.Hub.GetPageUrl(target.Model)}"
            + (hasToken ? " with the account that your token belongs to"
                : target.IsTrusted ? ", set HF_TOKEN to your token (with HF_HUB_DISABLE_IMPLICIT_TOKEN unset)"
                : ", set HF_TOKEN to a token for that site, specify the site with --hub " +
                    $"{ShellQuoting.Quote(target.Hub.ToString())}")
            + ", and add it again");

    /// <summary>The error for a gated model if the hub does not recognise the user's token.</summary>
    internal static CommandException GatedWithRejectedToken(HubModelReference target) => new(
        ErrorCode.Gated,
        $"{target.Model} is a gated {target.Kind}, and {target.Hub} rejected your token, which may have expired: " +
        $"{RenewToken}, accept its terms on {target.Hub.GetPageUrl(target.Model)}, and add it again");

    /// <summary>The note for a public model that was read anonymously after the hub rejected the token.</summary>
    public static string FormatRejectedTokenNote(string hub) =>
        $"warning: {hub} rejected your token, which may have expired, so this public model was requested without " +
        $"it; {RenewToken}";

    internal static CommandException Disabled(HubModelReference target) => new(
        ErrorCode.Disabled,
        $"{target.Hub} has disabled {target.Model}; its files cannot be downloaded{SuggestSearch(target)}");

    // No node announces a gated model, or one from an internal hub.
    private static string SuggestSearch(HubModelReference target) =>
        target.IsKnownGated || !PublicCommits.IsPublicHost(target.Hub.Root.IdnHost)
            ? "" : NameQuery.Suggest($"{target.Model}@{target.Revision}");

    private static string GetHeader(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : "";
}
