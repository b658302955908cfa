using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Web.Http;

/// <summary>The HTTP status and the sentence for a password that was not accepted.</summary>
internal sealed record PasswordRejection(int Status, string Message);

/// <summary>Checks the passwords that remote users enter, with one limit on attempts for all forms.</summary>
internal sealed partial class PasswordChecker(
    SignInThrottle throttle, LanAddressClassifier lan, ILogger<PasswordChecker> log) : IDisposable
{
    // Hashing must not take more than one processor from transfers.
    private readonly SemaphoreSlim _hashing = new(1);

    public static IPAddress GetClient(HttpContext context) =>
        LanAddressClassifier.Unmap(context.Connection.RemoteIpAddress!);

    /// <summary>Returns null if the attempt is right. Sets Retry-After if the client must wait.</summary>
    public async Task<PasswordRejection?> CheckAsync(HttpContext context, PasswordHash password, string attempt)
    {
        if (attempt.Length == 0) return new(StatusCodes.Status400BadRequest, "Enter the password.");
        var client = GetClient(context);
        if (throttle.TryAttempt(lan.GetClientKey(client)) is var waitMs and > 0)
        {
            var seconds = (waitMs + 999) / 1000;
            context.Response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
            var alternative = DashboardSessions.IsSignedIn(context) ? ""
                : ", or run `weightswarm open` on the node for a link that signs you in now";
            return new(
                StatusCodes.Status429TooManyRequests,
                $"Too many attempts. Try again in {DurationFormatter.Format(seconds * 1000)}{alternative}.");
        }
        if (await MatchesAsync(password, attempt, context.RequestAborted))
        {
            ClearAttempts(context);
            return null;
        }
        LogWrongPassword(client);
        return new(StatusCodes.Status401Unauthorized, "Wrong password.");
    }

    /// <inheritdoc cref="SignInThrottle.OnSignedIn"/>
    public void ClearAttempts(HttpContext context) => throttle.OnSignedIn(lan.GetClientKey(GetClient(context)));

    public void Dispose() => _hashing.Dispose();

    private async Task<bool> MatchesAsync(PasswordHash password, string attempt, CancellationToken cancellation)
    {
        await _hashing.WaitAsync(cancellation);
        try
        {
            return password.Matches(attempt);
        }
        finally
        {
            _hashing.Release();
        }
    }

    [LoggerMessage(2916, LogLevel.Warning, "Wrong dashboard password from {Client}")]
    private partial void LogWrongPassword(IPAddress client);
}
