using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>
/// Asks one hub for what it says of models. A hub that is busy or fails is asked again, at the pace that it wants;
/// a refusal is an error with its reason. The token goes to the hub itself, and never to where it redirects.
/// </summary>
internal sealed class HubClient : IDisposable
{
    private const int MaxBytes = 64 << 20;
    private const long MaxWaitMs = 60_000;

    private readonly OriginClient _http;
    private readonly HubChoice _asked;
    private readonly string _token;
    private readonly Func<Pace> _pace;
    private readonly Clock _clock;

    /// <param name="asked">Which hub, and the model that messages name.</param>
    /// <param name="token">Empty: none.</param>
    /// <param name="options">A daemon that stays on loopback connects to loopback alone.</param>
    /// <param name="pace">The timers.</param>
    /// <param name="clock">The time.</param>
    public HubClient(HubChoice asked, string token, DaemonOptions options, Func<Pace> pace, Clock clock)
        : this(asked, token, RuleOf(asked.Hub, options), pace, clock)
    {
    }

    /// <summary>For a hub that the owner has not named: it is asked only where the rule allows.</summary>
    public HubClient(HubChoice asked, string token, AddressRule rule, Func<Pace> pace, Clock clock) =>
        (_asked, _token, _pace, _clock, _http) = (asked, token, pace, clock, new OriginClient(() => rule));

    /// <summary>How often a request is tried before the hub counts as unreachable.</summary>
    public int MaxAttempts { get; init; } = 5;

    /// <summary>
    /// What a hub, and the places that it redirects to, are asked with. A hub that the owner names may be anywhere that
    /// the daemon goes; the public one leads to the internet alone.
    /// </summary>
    public static OriginClient Connect(Hub hub, DaemonOptions options)
    {
        var rule = RuleOf(hub, options);
        return new OriginClient(() => rule);
    }

    /// <summary>Where the hub itself may be, for what connects to it by other means.</summary>
    /// <exception cref="OriginAddressException">Its name leads only to addresses that are not allowed.</exception>
    /// <exception cref="SocketException">Its name leads nowhere.</exception>
    public static Task<IPAddress[]> AddressesAsync(Hub hub, DaemonOptions options, CancellationToken cancellation) =>
        OriginClient.AllowedAsync(hub.Root.DnsSafeHost, RuleOf(hub, options), cancellation);

    private static AddressRule RuleOf(Hub hub, DaemonOptions options)
    {
        var (goesOut, isOwners) = (!options.StaysOnLoopback, hub != Hub.Public);
        return new AddressRule(goesOut, isOwners && goesOut, isOwners);
    }

    /// <summary>Asks for JSON; answers with it and the address of the next page, if there is one.</summary>
    /// <exception cref="ControlException">The hub refuses, or cannot be reached for now.</exception>
    public Task<(JsonDocument Json, Uri? Next)> JsonAsync(Uri url, CancellationToken cancellation) =>
        AskAsync(url, HubJson.Parse, cancellation);

    /// <summary>Asks for a small file.</summary>
    /// <exception cref="ControlException">The hub refuses, or cannot be reached for now.</exception>
    public async Task<ReadOnlyMemory<byte>> BytesAsync(Uri url, CancellationToken cancellation) =>
        (await AskAsync(url, body => body, cancellation)).Answer;

    private async Task<(T Answer, Uri? Next)> AskAsync<T>(
        Uri url, Func<ReadOnlyMemory<byte>, T> read, CancellationToken cancellation)
    {
        for (var attempt = 0; ; attempt++)
        {
            var trouble = new OriginTrouble(OriginFault.Stalled, "it does not answer");
            try
            {
                using var patience = new CancellationTokenSource(
                    TimeSpan.FromMilliseconds(_pace().OriginStallMs), _clock.Time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
                using var response = await FollowAsync(url, either.Token);
                if (HubRefusal.Of(response, _asked, _token.Length > 0) is { } refusal) throw refusal;
                if (response.IsSuccessStatusCode)
                    return (read(await ReadAsync(response, either.Token)), NextPage(response, url));
                trouble = AnswerRule.OfStatus(response, _clock.Time.GetUtcNow());
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // Its time is over.
            }
            catch (OriginAddressException e)
            {
                throw new ControlException(ControlExit.Refused, "address-refused", e.Message);
            }
            catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
            {
                trouble = new OriginTrouble(OriginFault.Failing, e.Message);
            }
            var wait = OriginHealth.WaitFor(trouble, attempt, _pace()) + RandomNumberGenerator.GetInt32(100);
            if (attempt + 1 >= MaxAttempts || wait > MaxWaitMs) throw Unreachable(trouble);
            await Task.Delay(TimeSpan.FromMilliseconds(wait), _clock.Time, cancellation);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<HttpResponseMessage> FollowAsync(Uri url, CancellationToken cancellation)
    {
        for (var hops = 0; ; hops++)
        {
            var token = url.GetLeftPart(UriPartial.Authority) == _asked.Hub.Server ? _token : "";
            var response = await _http.GetAsync(url, range: null, token, cancellation);
            if (RedirectRule.LocationOf(response) is not { } location) return response;
            response.Dispose();
            var next = RedirectRule.Next(url, location, out var fault);
            if (next is null || hops == RedirectRule.MaxHops)
                throw new HttpRequestException(next is null ? fault : "it redirects again and again");
            url = next;
        }
    }

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(
        HttpResponseMessage response, CancellationToken cancellation)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        using var whole = new MemoryStream();
        var buffer = new byte[64 << 10];
        while (await body.ReadAsync(buffer, cancellation) is var read and > 0)
        {
            if (whole.Length + read > MaxBytes) throw new JsonException($"its answer has more than {MaxBytes} bytes");
            whole.Write(buffer, 0, read);
        }
        return whole.ToArray();
    }

    /// <summary>From a Link header (RFC 8288); it has to stay with the same server.</summary>
    internal static Uri? NextPage(HttpResponseMessage response, Uri url)
    {
        if (!response.Headers.TryGetValues("Link", out var links)) return null;
        foreach (var link in links.SelectMany(value => value.Split(',')))
        {
            var open = link.IndexOf('<', StringComparison.Ordinal);
            var close = link.IndexOf('>', StringComparison.Ordinal);
            if (open < 0 || close < open || !link[close..].Contains("rel=\"next\"", StringComparison.Ordinal)) continue;
            if (RedirectRule.Resolve(url, link[(open + 1)..close]) is { } next &&
                next.GetLeftPart(UriPartial.Authority) == url.GetLeftPart(UriPartial.Authority)) return next;
            throw new JsonException("the next page of its list is on another server");
        }
        return null;
    }

    private ControlException Unreachable(OriginTrouble trouble) => new(
        ControlExit.Incomplete, "hub-unreachable",
        $"{_asked.Hub} cannot be asked for {_asked.Model} now: {trouble.Detail}"
            + (trouble.AskedWaitMs > 0 ? $", and asks to be left alone for {(trouble.AskedWaitMs + 999) / 1000} s" : "")
            + "; try again later");
}
