using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>Maps Hugging Face error responses to user-facing errors, based on the status and error headers.</summary>
public static class HubErrors
{
    private const string RenewToken = "renew the token with `hf auth login` or in HF_TOKEN";

    // Hugging Face's reason for any unknown name. It would mislead a user who has sent no token.
    private const string UnknownNameReason = "Invalid username or password.";

    /// <summary>
    /// Converts a rejection response to a user-facing error with the hub's reason and a remedy; null for other
    /// responses. <paramref name="token"/> is the user's access token, or empty.
    /// </summary>
    internal static CommandException? FromResponse(
        HttpResponseMessage response, HubModelReference target, string token, bool isTokenRejected = false)
    {
        var (hasToken, reason) = (token.Length > 0, ServerReason.Read(response, token));
        if (!hasToken && reason == UnknownNameReason) reason = "";
        if (HttpRangeResponseValidator.IsGated(response))
            return isTokenRejected ? GatedWithRejectedToken(target, reason) : Gated(target, hasToken, reason);
        var (code, quoted) = (GetHeader(response, "X-Error-Code"), ServerReason.Format(reason));
        return response.StatusCode switch
        {
            HttpStatusCode.Forbidden when reason.Contains("disabled", StringComparison.OrdinalIgnoreCase) =>
                Disabled(target, reason),
            HttpStatusCode.NotFound when code == "RevisionNotFound" => new CommandException(
                ErrorCode.NoSuchRevision,
                $"{target.Model} has no revision '{target.Revision}'{quoted}: see {target.Hub.GetPageUrl(target.Model)}"
                    + SuggestSearch(target)),
            HttpStatusCode.Gone => new CommandException(
                ErrorCode.Gone, $"{target.Model} was removed from {target.Hub}{quoted}{SuggestSearch(target)}"),
            HttpStatusCode.NotFound or HttpStatusCode.Unauthorized when isTokenRejected => new CommandException(
                ErrorCode.NoSuchModel,
                $"{target.Hub} rejected your token, which may have expired, and does not offer {target.Model} " +
                $"without one{quoted}: check the name, and {RenewToken}{SuggestSearch(target)}"),
            // Hubs do not reveal to outsiders whether a private model exists.
            HttpStatusCode.NotFound or HttpStatusCode.Unauthorized => new CommandException(
                ErrorCode.NoSuchModel,
                $"{target.Hub} has no {target.Kind} {target.Model} that is public: it never existed, or was removed " +
                $"or made private{quoted}; check the name{(hasToken ? " and your token" : "")}{SuggestSearch(target)}"),
            HttpStatusCode.Forbidden or HttpStatusCode.UnavailableForLegalReasons => new CommandException(
                ErrorCode.Refused,
                $"{target.Hub} denied access to {target.Model} with status {(int)response.StatusCode}{quoted}"),
            _ => null,
        };
    }

    internal static CommandException Gated(HubModelReference target, bool hasToken, string reason = "") => new(
        ErrorCode.Gated,
        $"{target.Model} is a gated {target.Kind}{ServerReason.Format(reason)}: "
            + $"accept its terms on {target.Hub.GetPageUrl(target.Model)}"
            + (hasToken ? " with the account that your token belongs to"
                : target.IsTrusted ? ", set HF_TOKEN to your token (with HF_HUB_DISABLE_IMPLICIT_TOKEN unset)"
                : ", set HF_TOKEN to a token for that site, specify the site with --hub " +
                    $"{ShellQuoting.Quote(target.Hub.ToString())}")
            + ", and add it again");

    /// <summary>The error for a gated model if the hub does not recognise the user's token.</summary>
    internal static CommandException GatedWithRejectedToken(HubModelReference target, string reason) => new(
        ErrorCode.Gated,
        $"{target.Model} is a gated {target.Kind}, and {target.Hub} rejected your token, which may have expired" +
        $"{ServerReason.Format(reason)}: {RenewToken}, accept its terms on {target.Hub.GetPageUrl(target.Model)}, " +
        "and add it again");

    /// <summary>The note for a public model that was read anonymously after the hub rejected the token.</summary>
    public static string FormatRejectedTokenNote(string hub) =>
        $"warning: {hub} rejected your token, which may have expired, so this public model was requested without " +
        $"it; {RenewToken}";

    internal static CommandException Disabled(HubModelReference target, string reason = "") => new(
        ErrorCode.Disabled,
        $"{target.Hub} has disabled {target.Model}{ServerReason.Format(reason)}; its files cannot be downloaded"
            + SuggestSearch(target));

    // No node announces a gated model, or one from an internal hub.
    private static string SuggestSearch(HubModelReference target) =>
        target.IsKnownGated || !PublicCommits.IsPublicHost(target.Hub.Root.IdnHost)
            ? "" : NameQuery.Suggest($"{target.Model}@{target.Revision}");

    private static string GetHeader(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : "";
}
