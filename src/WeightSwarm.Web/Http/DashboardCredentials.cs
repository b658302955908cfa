using System.Security.Cryptography;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>
/// The password and the metrics token of the remote dashboard. The state folder holds only their hashes, and a damaged
/// hash counts as none, which denies access. Thread-safe.
/// </summary>
internal sealed class DashboardCredentials(StateFolder state, LiveSettings settings)
{
    /// <summary>Limits on a password's length, in characters.</summary>
    public const int MinLength = 10, MaxLength = 256;

    private const string PasswordName = "dashboard-password.hash", TokenName = "metrics-token.hash";
    private const string FromFileName = "dashboard-password-file.hash";
    private const int MaxFileBytes = 4096;

    private readonly Lock _lock = new();
    private volatile PasswordHash? _stored = PasswordHash.Parse(Read(state, PasswordName));
    private volatile PasswordHash? _fromFile;
    private volatile NodeSettings? _loadedFor;
    private volatile string _tokenHash = Read(state, TokenName);
    private volatile string? _setupKey =
        ContainerEnvironment.IsCurrent ? RandomNumberGenerator.GetHexString(32, lowercase: true) : null;

    /// <summary>
    /// The secret of the link in a container's log, with which its owner sets the first password. Null once a password
    /// has been set or configured, and outside a container.
    /// </summary>
    public string? SetupKey => Password is null && PasswordFile.Length == 0 ? _setupKey : null;

    /// <summary>The password in force; null if there is none. Every change yields a different hash.</summary>
    public PasswordHash? Password => PasswordFile.Length > 0 ? _fromFile : _stored;

    /// <summary>The configured file that overrides the stored password; empty if there is none.</summary>
    public string PasswordFile =>
        settings.Latest.GetAll<string>(SettingTable.DashboardPasswordFile).FirstOrDefault("");

    /// <summary>The variable, or the line of the configuration, that sets <see cref="PasswordFile"/>.</summary>
    public string PasswordFileSource => settings.Latest.GetValue(SettingTable.DashboardPasswordFile).Place.ToString();

    public bool HasToken => _tokenHash.Length == 2 * SHA256.HashSizeInBytes;

    /// <summary>
    /// Reads <see cref="PasswordFile"/>, unless it was read successfully since the last reload of the settings. Returns
    /// the problem with the file; null if it is valid or not configured.
    /// </summary>
    public string? FollowPasswordFile()
    {
        var latest = settings.Latest;
        if (latest == _loadedFor) return null;
        var problem = LoadPasswordFile();
        _loadedFor = problem is null ? latest : null;
        return problem;
    }

    /// <summary>Stores a new password, or removes it if <paramref name="password"/> is null.</summary>
    /// <exception cref="CommandException">The password is invalid or cannot be stored, or <see cref="PasswordFile"/> is
    /// set and would override it.</exception>
    public void SetPassword(string? password)
    {
        if (PasswordFile is { Length: > 0 } file)
            throw new CommandException(ErrorCode.PasswordFromFile,
                $"the password comes from {file} ({SettingTable.DashboardPasswordFile.Name}): edit that file and run "
                + "`weightswarm config reload`");
        if (password is not null && Validate(password) is { } problem)
            throw new CommandException(ErrorCode.BadPassword, $"the password {problem}; nothing was changed");
        var hash = password is null ? null : PasswordHash.Create(password);
        lock (_lock)
        {
            Write(PasswordName, hash?.ToString());
            _stored = hash;
            _setupKey = null;
        }
    }

    /// <summary>Sets the password and returns its hash, provided that the given one is still in force.</summary>
    /// <inheritdoc cref="SetPassword"/>
    public PasswordHash ReplacePassword(PasswordHash? current, string password)
    {
        lock (_lock)
        {
            if (Password != current)
                throw new CommandException(
                    ErrorCode.BadPassword, "the password has just been changed elsewhere: try again");
            SetPassword(password);
            return _stored!;
        }
    }

    public bool IsSetupKey(string text) => SetupKey is { } key
        && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(text), Encoding.UTF8.GetBytes(key));

    /// <summary>Sets the password and returns its hash; null unless the key is <see cref="SetupKey"/>.</summary>
    /// <inheritdoc cref="SetPassword"/>
    public PasswordHash? SetFirstPassword(string key, string password)
    {
        lock (_lock)
        {
            if (!IsSetupKey(key)) return null;
            SetPassword(password);
            return _stored;
        }
    }

    /// <summary>Replaces the metrics token and returns the new one, which cannot be retrieved later.</summary>
    /// <exception cref="CommandException">The token cannot be stored.</exception>
    public string CreateToken()
    {
        var token = RandomNumberGenerator.GetHexString(64, lowercase: true);
        SetTokenHash(HashToken(token));
        return token;
    }

    /// <exception cref="CommandException">The token's file cannot be deleted.</exception>
    public void RemoveToken() => SetTokenHash(null);

    public bool IsToken(string text) => CryptographicOperations.FixedTimeEquals(
        Encoding.ASCII.GetBytes(HashToken(text)), Encoding.ASCII.GetBytes(_tokenHash));

    // A token is random and too long to guess, so a fast hash is enough.
    private static string HashToken(string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    private void SetTokenHash(string? hash)
    {
        lock (_lock)
        {
            Write(TokenName, hash);
            _tokenHash = hash ?? "";
        }
    }

    /// <summary>Returns the problem with the password file; null if it is valid or not configured.</summary>
    private string? LoadPasswordFile()
    {
        lock (_lock)
        {
            var path = PasswordFile;
            var password = path.Length == 0 ? null : ReadText(path);
            if (password is not null && Validate(password) is null)
            {
                _fromFile = HashFilePassword(password);
                return null;
            }
            _fromFile = null;
            var name = SettingTable.DashboardPasswordFile.Name;
            return path.Length == 0 ? null
                : password is not null ? $"the password in {path} ({name}) {Validate(password)}"
                : $"cannot read the password from {path} ({name}): it must be a file of one line that the daemon's "
                    + "user may read";
        }
    }

    // Sessions belong to a hash, so an unchanged password must keep its salt, also across a restart.
    private PasswordHash HashFilePassword(string password)
    {
        var known = _fromFile ?? PasswordHash.Parse(Read(state, FromFileName));
        if (known is not null && known.Matches(password)) return known;
        var hash = PasswordHash.Create(password);
        try
        {
            Write(FromFileName, hash.ToString());
        }
        catch (CommandException)
        {
            // The owner must be able to sign in while the disk is full.
        }
        return hash;
    }

    private static string? Validate(string password) =>
        password.Length is < MinLength or > MaxLength
            ? $"has {Plural.Format(password.Length, "character")}, but must have {MinLength} to {MaxLength}"
        : password.Any(c => char.IsControl(c) || c == '\uFFFD')
            ? "has a line break, a control character or invalid UTF-8: use only characters that you can type"
        : null;

    private static string Read(StateFolder state, string name) => ReadText(Path.Combine(state.FolderPath, name)) ?? "";

    // Editors end the line.
    private static string? ReadText(string path) => BoundedFileReader.TryRead(path, MaxFileBytes) is { } bytes
        ? TextDecoder.Decode(bytes).TrimEnd('\r', '\n') : null;

    private void Write(string name, string? text)
    {
        var path = Path.Combine(state.FolderPath, name);
        try
        {
            if (text is not null)
                AtomicFile.Write(
                    path, Encoding.ASCII.GetBytes($"{text}\n"), UnixFileMode.UserRead | UnixFileMode.UserWrite,
                    replace: true);
            else
            {
                File.Delete(path);
                FileFlusher.FlushFolder(state.FolderPath);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                ErrorCode.NotWritable, $"cannot write {path} ({e.Message}); run `weightswarm status`");
        }
    }
}
