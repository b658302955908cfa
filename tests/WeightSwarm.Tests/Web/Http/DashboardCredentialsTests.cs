using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Http;

/// <summary>The remote dashboard's password and token, and the sessions that depend on the password.</summary>
public sealed class DashboardCredentialsTests : IDisposable
{
    private const string Password = "correct horse ß", Other = "another password";
    private const long Hour = 3_600_000;

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(1_800_000_000_000);
    private readonly Dictionary<string, string> _variables = [];
    private readonly StateFolder _state;
    private readonly LiveSettings _settings;
    private DashboardCredentials _credentials;
    private DashboardSessions _sessions;

    public DashboardCredentialsTests()
    {
        _state = StateFolder.Acquire(_folder.Root);
        _settings = new LiveSettings(
            NodeSettings.Read(DaemonConfigSources.Empty with { Environment = _variables.GetValueOrDefault }),
            new Clock(_time), NullLogger<LiveSettings>.Instance);
        _credentials = Load();
        _sessions = new DashboardSessions(_credentials, _state, new Clock(_time));
    }

    public void Dispose()
    {
        _state.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Credentials_AreStoredAsPrivateHashes_AndSurviveARestart()
    {
        _credentials.SetPassword(Password);
        var token = _credentials.CreateToken();

        var restarted = Load();
        Assert.True(restarted.Password!.Matches(Password));
        Assert.False(restarted.Password.Matches(Other));
        Assert.True(restarted.IsToken(token));
        Assert.NotEqual($"{restarted.Password}", $"{PasswordHash.Create(Password)}");
        foreach (var (name, secret) in new[] { ("dashboard-password.hash", Password), ("metrics-token.hash", token) })
        {
            Assert.DoesNotContain(secret, File.ReadAllText(_folder.At(name)), StringComparison.Ordinal);
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_folder.At(name)));
        }

        restarted.SetPassword(null);
        restarted.RemoveToken();
        Assert.Null(Load().Password);
        Assert.False(Load().IsToken(token));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\0\0\0")]
    [InlineData("pbkdf2-sha256 600000 00 00")]
    public void DamagedHashes_AdmitNobody(string text)
    {
        File.WriteAllText(_folder.At("dashboard-password.hash"), text);
        File.WriteAllText(_folder.At("metrics-token.hash"), text);
        Assert.Null(Load().Password);
        Assert.False(Load().HasToken || Load().IsToken("") || Load().IsToken(text));
    }

    [Theory]
    [InlineData("")]
    [InlineData("too short")]
    [InlineData("first line\nsecond line")]
    public void InvalidPassword_IsRejected(string password)
    {
        Assert.Equal(
            "bad-password", Assert.Throws<CommandException>(() => _credentials.SetPassword(password)).Code.ToName());
        Assert.Null(_credentials.Password);
    }

    [Fact]
    public void PasswordFile_OverridesTheStoredPassword_AndClosesTheDashboardIfItDisappears()
    {
        _credentials.SetPassword(Other);
        var file = _variables[SettingTable.DashboardPasswordFile.Variable] = _folder.At("secret");
        _settings.Reload();
        Assert.Contains(file, _credentials.FollowPasswordFile(), StringComparison.Ordinal);
        // Orchestrators mount secrets as symbolic links.
        File.WriteAllText(_folder.At("target"), $"\uFEFF{Password}\r\n");
        File.CreateSymbolicLink(file, _folder.At("target"));
        Assert.Null(_credentials.FollowPasswordFile());
        Assert.True(_credentials.Password!.Matches(Password));
        Assert.Equal(
            "password-from-file", Assert.Throws<CommandException>(() => _credentials.SetPassword(Other)).Code.ToName());

        var session = SignIn();
        Assert.Null(Reload());
        Assert.True(IsAccepted(session));
        File.WriteAllText(file, Other);
        Assert.Null(Reload());
        Assert.False(IsAccepted(session));
        File.Delete(file);
        Assert.NotNull(Reload());
        Assert.Null(_credentials.Password);

        string? Reload()
        {
            _settings.Reload();
            return _credentials.FollowPasswordFile();
        }
    }

    [Fact]
    public void Session_Expires_AfterSleepAndWithTheClockSetBack()
    {
        _credentials.SetPassword(Password);
        var session = SignIn();
        _time.Advance(12 * Hour - 1);
        Assert.True(IsAccepted(session));
        _time.UnixMs -= 5 * Hour;
        _time.Advance(1);
        Assert.False(IsAccepted(session));

        session = SignIn();
        _time.UnixMs += 12 * Hour;
        Assert.False(IsAccepted(session));
    }

    [Fact]
    public void Session_NeedsItsOwnPathAndSecret_AndTheOldestIsEvicted()
    {
        _credentials.SetPassword(Password);
        var (first, second) = (SignIn(), SignIn());
        Assert.False(IsAccepted(first with { Scope = second.Scope }));
        Assert.False(IsAccepted(first with { Cookie = first.Cookie[..^1] }));
        for (var more = 1; more < DashboardSessions.MaxSessions; more++) SignIn();
        Assert.Equal(
            (false, true, DashboardSessions.MaxSessions), (IsAccepted(first), IsAccepted(second), _sessions.Count));
    }

    [Fact]
    public void SignIn_ThatOverlapsAPasswordChange_GetsNoValidSession()
    {
        _credentials.SetPassword(Password);
        var old = _credentials.Password;
        _credentials.SetPassword(Other);
        Assert.False(IsAccepted(SignIn(old)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Session_SurvivesRestarts_UntilItEnds(bool isFromFile)
    {
        if (isFromFile) _variables[SettingTable.DashboardPasswordFile.Variable] = _folder.At("secret");
        _settings.Reload();
        RestartWith(Password);
        var (kept, ended) = (SignIn(), SignIn());
        _sessions.End(
            new DefaultHttpContext { Request = { PathBase = ended.Scope, Headers = { Cookie = ended.Cookie } } });
        File.AppendAllText(_folder.At("dashboard-sessions.hash"), "\0\na b c d\n");
        _time.Advance(11 * Hour);
        Restart();
        Assert.Equal((true, false), (IsAccepted(kept), IsAccepted(ended)));

        var later = SignIn();
        _time.Advance(Hour);
        Restart();
        Assert.Equal((false, true), (IsAccepted(kept), IsAccepted(later)));
        RestartWith(Other);
        Assert.False(IsAccepted(later));

        void RestartWith(string password)
        {
            if (isFromFile) File.WriteAllText(_folder.At("secret"), password);
            else _credentials.SetPassword(password);
            Restart();
        }
    }

    [Fact]
    public void Session_ThatStartedInTheFuture_EndsAtARestart()
    {
        _credentials.SetPassword(Password);
        var session = SignIn();
        _time.UnixMs -= Hour;
        Restart();
        Assert.False(IsAccepted(session));
    }

    [Theory]
    [InlineData("md5", 1, 32, 64, '0')]
    [InlineData("pbkdf2-sha256", 0, 32, 64, '0')]
    [InlineData("pbkdf2-sha256", 10_000_001, 32, 64, '0')]
    [InlineData("pbkdf2-sha256", 1, 0, 64, '0')]
    [InlineData("pbkdf2-sha256", 1, 32, 0, '0')]
    [InlineData("pbkdf2-sha256", 1, 32, 64, 'x')]
    public void PasswordHash_WithOneInvalidField_IsRejected(
        string algorithm, int iterations, int saltDigits, int hashDigits, char digit) =>
        Assert.Null(PasswordHash.Parse(
            $"{algorithm} {iterations} {new string(digit, saltDigits)} {new string(digit, hashDigits)}"));

    private void Restart()
    {
        _credentials = Load();
        _sessions = new DashboardSessions(_credentials, _state, new Clock(_time));
        Assert.Null(_credentials.FollowPasswordFile());
    }

    private DashboardCredentials Load() => new(_state, _settings);

    private Session SignIn(PasswordHash? password = null)
    {
        var context = new DefaultHttpContext();
        var scope = _sessions.Start(context, password ?? _credentials.Password!);
        return new Session(scope, context.Response.Headers.SetCookie.ToString().Split(';')[0]);
    }

    private bool IsAccepted(Session session) => _sessions.Authenticate(
        new DefaultHttpContext { Request = { PathBase = session.Scope, Headers = { Cookie = session.Cookie } } });

    private sealed record Session(string Scope, string Cookie);
}
