using System.Buffers.Binary;
using System.Collections;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace WeightSwarm.IntegrationTests.Cli.Golden;

/// <summary>Selects the fields that a sample reply sets.</summary>
internal enum ReplyVariant
{
    /// <summary>Every field, except those that report a failure.</summary>
    Full,

    /// <summary>Half of the scalars. Adjacent fields differ in at least one of the three mixed variants.</summary>
    Mixed1,
    Mixed2,
    Mixed3,

    /// <summary>Every nested message, and one message in each list. Scalars are zero, even optional ones.</summary>
    Zeros,

    /// <summary>One empty message in each list.</summary>
    Bare,

    /// <summary>Only the nested messages that the daemon always sends.</summary>
    Empty,
}

/// <summary>
/// Fills control replies from their descriptors. A value depends on its field's path, so that swapped fields show up
/// and a new field leaves the others unchanged.
/// </summary>
internal sealed class SampleReplies(ReplyVariant variant)
{
    /// <summary>The CLI's frozen clock. It is in the future, because gRPC deadlines are computed from it.</summary>
    public static readonly DateTimeOffset Now = new(2100, 1, 15, 12, 0, 0, TimeSpan.Zero);

    private static readonly string[] _alwaysSent =
    [
        "result", "model", "ports", "in_force", "median", "worst", "NetworkReply.network", "StatusReply.inbound",
    ];

    private static readonly string[] _failures =
    [
        "ProofInfo.problem", "PreviewInfo.problem", "SettingsReply.faults",
        "StatusReply.unusable", "ModelInfo.slices_unavailable", "arriving", "lacks_parts",
    ];

    private static readonly string[] _futureTimes =
    [
        "begins_ms", "deadline_ms", "emptied_ms", "expected_ms", "expires_ms", "next_change_ms", "resets_ms",
        "target_ms", "until_ms",
    ];

    private static readonly Dictionary<string, string> _choices = new()
    {
        ["risk"] = "safe thin endangered critical lost unreachable",
        ["pace"] = "real drill",
        ["domains"] = "subnet node",
        ["standing"] = "missing few safe shared proposed",
        ["liveness"] = "online away missing lost",
        ["reachability"] = "reachable closed no-member untested loopback",
        ["action"] = "take fetch wait keep blocked release",
        ["urgency"] = "U0 U1 U2 U3 none",
        ["fault"] = "wrong hole cut missing not-a-file unreadable refused",
        ["by"] = "name other-revision words file",
        ["extent"] = "commit selection unconfirmed",
        ["hazards"] = "safe-formats-only contains-pickle dangerous-pickle contains-code",
        ["restriction"] = "private withdrawn",
        ["gravity"] = "danger attention note",
        ["stalled_by"] = "no-path shared-subnet",
        ["DonationInfo.state"] = "present away returning draining",
        ["JobInfo.state"] = "running waiting done failed",
        ["JobInfo.phase"] = "resolving downloading scanning inspecting hashing cataloguing",
        ["LeftOutInfo.reason"] = "junk secret excluded unusable lfs-pointer",
        ["ModelInfo.state"] = "active withdrawn proposed local",
        ["NeededInfo.state"] = "none partial proposed fetching safe critical lost",
        ["OfferInfo.state"] = "not-offered offered refused catalogued",
        ["OriginInfo.state"] = "there unreachable moved licence-changed replaced gated disabled gone",
        ["ReceiverInfo.kind"] = "command webhook mail",
        ["ReleaseInfo.reason"] = "trim make-room low-space disk-fault shrink drain",
        ["ReleaseInfo.phase"] = "waiting announced collecting backing-off",
        ["RestoredFile.state"] = "intact corrupt missing wrong-size intact unreadable",
        ["SettingInfo.name"] = "dashboard.listen relay.rate node.name",
        ["SettingInfo.source"] = "flag default file",
        ["UnreachableHolder.reason"] = "no-path offline disk-missing cut-off",
        ["UnshareReply.state"] = "active withdrawn proposed local",
    };

    private bool HasValues => variant < ReplyVariant.Zeros;

    public IMessage Create(MessageDescriptor type) => Create(type, "", row: null);

    // The row is the index in the outermost list. Only that list gets two items, which keeps the recordings short.
    private IMessage Create(MessageDescriptor type, string parent, int? row)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InFieldNumberOrder().Where(field => IsSet(field, row ?? 0)))
        {
            var path = $"{parent}.{field.Name}";
            if (field.Accessor.GetValue(message) is not IList list)
                field.Accessor.SetValue(message, CreateValue(field, path, row));
            else
                for (var i = 0; i < (HasValues && row is null ? 2 : 1); i++)
                    list.Add(CreateValue(field, $"{path}{i}", row ?? i));
        }
        return message;
    }

    private bool IsSet(FieldDescriptor field, int row)
    {
        var isMessage = field.FieldType == FieldType.Message;
        if (isMessage && GetNames(field).Any(_alwaysSent.Contains)) return true;
        if (field.RealContainingOneof is not null || field.IsMap || field.FieldType == FieldType.Enum) return false;
        var isFailure = GetNames(field).Any(_failures.Contains);
        return variant switch
        {
            ReplyVariant.Full => !isFailure,
            ReplyVariant.Zeros => isMessage ? !isFailure : field.HasPresence,
            ReplyVariant.Bare => isMessage && field.IsRepeated,
            ReplyVariant.Empty => false,
            _ => (isMessage && !isFailure) || FindChoices(field) is not null
                || field.Name is "name" or "info_hash_v2"
                || (field.FieldNumber >> (((int)variant + row) % 3) & 1) == 1,
        };
    }

    private object CreateValue(FieldDescriptor field, string path, int? row)
    {
        if (field.FieldType == FieldType.Message) return Create(field.MessageType, path, row);
        if (FindChoices(field) is { } choices) return choices[((int)variant + 4 * (row ?? 0)) % choices.Length];
        var hash = BinaryPrimitives.ReadUInt16BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(path)));
        var number = HasValues ? 2 + hash % 250 : 0;
        return field.FieldType switch
        {
            FieldType.String => HasValues ? $"{field.Name}-{number}" : "",
            FieldType.Bytes => ByteString.CopyFromUtf8(field.Name),
            FieldType.Bool => HasValues,
            FieldType.Double => number / 257.0,
            FieldType.UInt32 => (uint)number,
            FieldType.Int32 or FieldType.SInt32 => -number,
            FieldType.Int64 => Scale(field.Name, number),
            FieldType.UInt64 => (ulong)Scale(field.Name, number),
            _ => throw new NotSupportedException($"add a sample {field.FieldType} for {field.FullName}"),
        };
    }

    private static long Scale(string name, long number)
    {
        if (number == 0 || name is "due_in_ms" or "milliseconds") return number * 1001;
        if (name.EndsWith("_ms", StringComparison.Ordinal))
            return Now.ToUnixTimeMilliseconds() + number * (_futureTimes.Contains(name) ? 3_600_001 : -3_600_001);
        return name.Contains("bytes", StringComparison.Ordinal) ? number * 100_000_001 : number;
    }

    private static string[]? FindChoices(FieldDescriptor field) => field.FieldType != FieldType.String ? null
        : GetNames(field).Where(_choices.ContainsKey).Select(name => _choices[name].Split(' ')).FirstOrDefault();

    private static string[] GetNames(FieldDescriptor field) =>
        [field.Name, $"{field.ContainingType.Name}.{field.Name}"];
}
