namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The reason an HTTP request to a model's download origin failed.</summary>
public enum OriginErrorKind
{
    /// <summary>HTTP 429: too many requests.</summary>
    Busy,
    /// <summary>HTTP 5xx, a failed or dropped connection, or an error from a hub's storage server.</summary>
    Failing,
    /// <summary>The server stopped sending data.</summary>
    Stalled,
    /// <summary>HTTP 401 or 403 from the download origin, or from a URL that it has just redirected to.</summary>
    Refused,
    /// <summary>HTTP 404 or 410 from the download origin, or from a URL that it has just redirected to.</summary>
    Gone,
    /// <summary>The response is not the requested data: a web page, or the wrong length, encoding or range.</summary>
    WrongContent,
    /// <summary>A disallowed redirect or address.</summary>
    NotAllowed,
    /// <summary>The data does not match its piece hash.</summary>
    WrongBytes,
    /// <summary>The server sent the whole file instead of a range, which the caller did not allow.</summary>
    RangeIgnored,
}

/// <summary>
/// A failed HTTP request to a model's download origin, with a description for users and the delay requested by
/// Retry-After or a similar header (0 if none).
/// </summary>
public sealed record OriginError(OriginErrorKind Kind, string Detail, long RetryAfterMs = 0)
{
    /// <summary>Whether the server denied access because the model's terms of use have not been accepted.</summary>
    public bool IsGated { get; init; }

    /// <summary>The server's own explanation, from <see cref="ServerReason.Read"/>; empty if there is none.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The description followed by the server's own explanation, if any.</summary>
    public string DetailWithReason => Detail + ServerReason.Format(Reason);

    /// <summary>Whether no connection could be made, or the name did not resolve.</summary>
    public bool IsConnectFailure { get; init; }

    /// <summary>Whether the problem affects the whole server rather than only this model.</summary>
    public bool IsServerWide => Kind is OriginErrorKind.Busy or OriginErrorKind.Failing or OriginErrorKind.Stalled;
}
