using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>Reads the reason that a hub gives for an error, which is untrusted text.</summary>
public static partial class ServerReason
{
    /// <summary>The response header that has the reason.</summary>
    public const string Header = "X-Error-Message";

    private const int MaxLength = 300;
    private const string HiddenToken = "(token)";

    /// <summary>
    /// Returns a response's reason as plain text of at most 300 characters, without the access token (empty for none).
    /// Returns an empty string if there is no reason.
    /// </summary>
    public static string Read(HttpResponseMessage response, string token)
    {
        if (!response.Headers.NonValidated.TryGetValues(Header, out var values)) return "";
        // The token is removed first, because shortening could leave a part of it.
        var text = HideToken(DecodeUtf8(values.ToString()), token).Trim();
        if (text.Length > MaxLength)
            text = text[..(char.IsLowSurrogate(text[MaxLength - 1]) ? MaxLength - 2 : MaxLength - 1)] + "…";
        // A double quote would end the quotation in which the reason is shown.
        return PlainText.Sanitise(text.Replace('"', '\''));
    }

    /// <summary>Formats a result of <see cref="Read"/> to follow a statement in a message; empty for none.</summary>
    public static string Format(string reason) => reason.Length == 0 ? "" : $" (the server's reason: \"{reason}\")";

    /// <summary>
    /// Gives the reason for rejecting a token, if there is one, to the response for the anonymous retry, provided that
    /// it denies access too. Its own reason would only be that a token is needed.
    /// </summary>
    public static void CopyTokenRejection(HttpResponseMessage rejection, HttpResponseMessage anonymous)
    {
        var isDenied = anonymous.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
        if (!isDenied || !rejection.Headers.NonValidated.TryGetValues(Header, out var values)) return;
        anonymous.Headers.Remove(Header);
        anonymous.Headers.TryAddWithoutValidation(Header, values);
    }

    // The HTTP client decodes every header as Latin-1.
    private static string DecodeUtf8(string header)
    {
        var bytes = Encoding.Latin1.GetBytes(header);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : header;
    }

    private static string HideToken(string text, string token)
    {
        if (token.Length > 0)
            text = text.Replace(token, HiddenToken, StringComparison.OrdinalIgnoreCase)
                .Replace(Uri.EscapeDataString(token), HiddenToken, StringComparison.OrdinalIgnoreCase);
        return HuggingFaceToken().Replace(text, HiddenToken);
    }

    // A server may quote only the start of a token.
    [GeneratedRegex(@"\bhf_[A-Za-z0-9]{12,}")]
    private static partial Regex HuggingFaceToken();
}
