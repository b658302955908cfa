using System.Buffers;
using System.Text.Json;
using Google.Protobuf;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Sites;

/// <summary>
/// Writes and reads a site's catalogue.json. The signature is its first member and covers all later bytes. A separate
/// signature file would disagree with it during an upload, or in a cache.
/// </summary>
public static class SiteCatalogueCodec
{
    /// <summary>The size limit in bytes.</summary>
    internal const int MaxBytes = 128 << 20;

    /// <summary>The number of listed seeders that a reader uses.</summary>
    public const int MaxSeeders = 16;

    /// <summary>The number of listed gateways that a reader uses.</summary>
    public const int MaxGateways = 8;

    private const string Schema = "weightswarm.catalogue/1";
    private const int SignatureDigits = 128, MaxTextLength = 200;

    // The limit for one model, and for any other field.
    private const int MaxValueBytes = 4 << 20;

    // Far beyond any archive, and low enough that sums of sizes times copies cannot overflow.
    private const long MaxTotalBytes = 1L << 56;

    private static readonly EcdsaVerifier _verifier = new();
    private static readonly string[] _fields =
        ["schema", "public_key", "name", "updated", "seeders", "gateways", "invite", "invite_at", "models"];

    private static ReadOnlySpan<byte> Prefix => "{\"signature\":\""u8;

    private static int BodyOffset => Prefix.Length + SignatureDigits;

    /// <summary>Returns the SHA-256 of a SubjectPublicKeyInfo, as 52 base32 characters.</summary>
    public static string GetFingerprint(ReadOnlySpan<byte> publicKey) => $"{new NetworkId(Hash256.Compute(publicKey))}";

    /// <summary>Compares two files without their signatures, which differ every time.</summary>
    public static bool IsSame(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        first.Length == second.Length && first.Length > BodyOffset
        && first[BodyOffset..].SequenceEqual(second[BodyOffset..]);

    /// <summary>Serialises and signs a catalogue, with a key that signs nothing else.</summary>
    public static byte[] Write(SiteCatalogue catalogue, ISigner signer)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("signature", new string('0', SignatureDigits));
            json.WriteString("schema", Schema);
            json.WriteBase64String("public_key", signer.PublicKey);
            json.WriteString("name", catalogue.Name);
            json.WriteString("updated", ToDate(catalogue.UpdatedMs));
            json.WriteStartArray("seeders");
            foreach (var seeder in catalogue.Seeders) json.WriteStringValue(seeder);
            json.WriteEndArray();
            json.WriteStartArray("gateways");
            foreach (var gateway in catalogue.Gateways) json.WriteStringValue($"{gateway}");
            json.WriteEndArray();
            if (catalogue.Invite is { } invite) json.WriteString("invite", $"{invite}");
            if (catalogue.InviteAt is { } at) json.WriteString("invite_at", $"{at}");
            json.WriteStartArray("models");
            foreach (var model in catalogue.Models) WriteModel(json, model);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        var bytes = buffer.WrittenSpan.ToArray();
        var signature = Convert.ToHexStringLower(signer.Sign(bytes.AsSpan(BodyOffset)));
        Encoding.ASCII.GetBytes(signature, bytes.AsSpan(Prefix.Length, SignatureDigits));
        return bytes;
    }

    /// <summary>
    /// Parses untrusted bytes and checks their signature; the caller decides whether to trust the key. On failure,
    /// returns null and a predicate for the file's name, such as "is not valid".
    /// </summary>
    public static SiteCatalogue? Read(byte[] bytes, out string problem) => Read(bytes, _ => { }, out problem, out _);

    /// <summary>
    /// Reads a catalogue. Its models are built only once the signature is valid and <paramref name="checkKey"/> has
    /// accepted the key's fingerprint by returning. <paramref name="isCatalogue"/> is false for another kind of file.
    /// </summary>
    internal static SiteCatalogue? Read(byte[] bytes, Action<string> checkKey, out string problem, out bool isCatalogue)
    {
        (problem, isCatalogue) = ("is incomplete, or is not a WeightSwarm catalogue", false);
        try
        {
            var fields = FindFields(bytes);
            if (ReadText(Parse(fields["schema"])) is not Schema and var schema)
            {
                problem = $"has the format '{schema}', which may need a newer version of WeightSwarm";
                return null;
            }

            var key = Parse(fields["public_key"]).GetBytesFromBase64();
            (problem, isCatalogue) = ("was changed after it was signed", true);
            if (!IsSigned(bytes, key)) return null;
            checkKey(GetFingerprint(key));

            problem = "has an invalid entry";
            var catalogue = ReadCatalogue(fields) with { Key = GetFingerprint(key) };
            problem = "";
            return catalogue;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException)
        {
            return null;
        }
    }

    /// <summary>Locates the known fields without building a document, which can take ten times a file's size.</summary>
    private static Dictionary<string, ReadOnlyMemory<byte>> FindFields(byte[] bytes)
    {
        var fields = new Dictionary<string, ReadOnlyMemory<byte>>();
        var json = new Utf8JsonReader(bytes);
        if (!json.Read() || json.TokenType != JsonTokenType.StartObject) throw new FormatException("not an object");
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            string? name = null;
            foreach (var known in _fields)
                if (json.ValueTextEquals(known)) name = known;
            json.Read();
            var value = SkipValue(ref json, bytes);
            if (name is not null) fields[name] = value;
        }

        return json.Read() ? throw new FormatException("data follows the object") : fields;
    }

    private static ReadOnlyMemory<byte> SkipValue(ref Utf8JsonReader json, ReadOnlyMemory<byte> bytes)
    {
        var start = (int)json.TokenStartIndex;
        json.Skip();
        return bytes[start..(int)json.BytesConsumed];
    }

    private static JsonElement Parse(ReadOnlyMemory<byte> value) =>
        value.Length <= MaxValueBytes ? JsonElement.Parse(value.Span) : throw new FormatException("too large");

    private static bool IsSigned(ReadOnlySpan<byte> bytes, byte[] key) =>
        bytes.Length > BodyOffset && bytes.StartsWith(Prefix)
        && _verifier.Verify(key, bytes[BodyOffset..], Convert.FromHexString(bytes[Prefix.Length..BodyOffset]));

    private static void WriteModel(Utf8JsonWriter json, SiteModel model)
    {
        var entry = model.Entry;
        json.WriteStartObject();
        json.WriteString("info_hash_v2", entry.ModelId.ToString());
        json.WriteString("name", entry.Model);
        json.WriteString("revision", entry.Revision);
        json.WriteString("licence", entry.Licence);
        json.WriteNumber("bytes", entry.Bytes);
        json.WriteNumber("files", entry.Files);
        json.WriteString("added", ToDate(model.AddedMs));
        json.WriteString("health", model.Health);
        json.WriteNumber("copies", model.Copies);
        json.WriteNumber("target_copies", model.Target);
        json.WriteString("origin", entry.Origin);
        json.WriteString("origin_state", model.OriginState);
        json.WriteBoolean("vanished", model.IsVanished);
        json.WriteString("magnet", model.Magnet);
        json.WriteString("magnet_v1", model.Version1Magnet);
        json.WriteBase64String("entry", RecordBodyCodec.MapEntry(entry).ToByteArray());
        json.WriteEndObject();
    }

    private static SiteCatalogue ReadCatalogue(Dictionary<string, ReadOnlyMemory<byte>> fields)
    {
        var models = ReadModels(fields["models"]).DistinctBy(model => model.Entry.ModelId).ToList();
        if (models.Sum(model => (double)model.Entry.Bytes) > MaxTotalBytes) throw new FormatException("too large");
        var seeders = ReadTexts("seeders").Select(seeder => HostAndPort.Parse(seeder)?.ToString()).OfType<string>();
        // Sites of earlier versions have no such field.
        var gateways = fields.ContainsKey("gateways") ? ReadTexts("gateways") : [];
        return new SiteCatalogue(ReadText(Parse(fields["name"])), ReadMs(Parse(fields["updated"])), models)
        {
            Seeders = [.. seeders.Take(MaxSeeders)],
            Gateways = [.. gateways.Select(url => GatewayUrl.Parse(url, out _)).OfType<GatewayUrl>().Take(MaxGateways)],
            Invite = NetworkInvite.Parse(ReadOptional("invite"), out _),
            InviteAt = HostAndPort.Parse(ReadOptional("invite_at")),
        };

        string ReadOptional(string name) =>
            fields.TryGetValue(name, out var value) ? Parse(value).GetString() ?? "" : "";

        IEnumerable<string> ReadTexts(string name) =>
            Parse(fields[name]).EnumerateArray().Select(item => item.GetString() ?? "");
    }

    private static List<SiteModel> ReadModels(ReadOnlyMemory<byte> array)
    {
        var models = new List<SiteModel>();
        var json = new Utf8JsonReader(array.Span);
        if (!json.Read() || json.TokenType != JsonTokenType.StartArray) throw new FormatException("not an array");
        while (json.Read() && json.TokenType != JsonTokenType.EndArray)
            models.Add(ReadModel(Parse(SkipValue(ref json, array))));
        return models;
    }

    private static SiteModel ReadModel(JsonElement json)
    {
        // Scripts read the plain fields and this program reads the entry, so both must name the same model.
        if (RecordBodyCodec.ParseEntry(json.GetProperty("entry").GetBytesFromBase64()) is not { Active: true } entry
            || !json.GetProperty("info_hash_v2").ValueEquals(entry.ModelId.ToString())
            || !json.GetProperty("name").ValueEquals(entry.Model)
            || !json.GetProperty("revision").ValueEquals(entry.Revision))
            throw new FormatException("invalid entry");

        return new SiteModel(entry)
        {
            AddedMs = ReadMs(json.GetProperty("added")),
            Health = ReadText(json.GetProperty("health")),
            Copies = Math.Max(0, json.GetProperty("copies").GetInt32()),
            Target = Math.Max(0, json.GetProperty("target_copies").GetInt32()),
            OriginState = ReadText(json.GetProperty("origin_state")),
            IsVanished = json.GetProperty("vanished").GetBoolean(),
            Magnet = ReadText(json.GetProperty("magnet"), int.MaxValue),
            Version1Magnet = ReadText(json.GetProperty("magnet_v1"), int.MaxValue),
        };
    }

    private static string ReadText(JsonElement json, int maxLength = MaxTextLength)
    {
        var text = json.GetString() ?? "";
        return PlainText.Sanitise(text.Length <= maxLength ? text : text[..maxLength]);
    }

    private static long ReadMs(JsonElement json) => Math.Max(0, json.GetDateTimeOffset().ToUnixTimeMilliseconds());

    private static DateTime ToDate(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs).UtcDateTime;
}
