using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Converts between the protobuf bodies of signed records and domain types. No other code does this.</summary>
public static class RecordBodyCodec
{
    internal const int MaxTextLength = 256;
    internal const int MaxSlices = 4096;

    /// <summary>Maximum number of keys allowed to add models, so the network rules fit in one record.</summary>
    public const int MaxCurators = 64;
    private const int MaxKeyLength = 128;

    /// <summary>Whether the subject and body are valid for the record's kind. Always true for unknown kinds.</summary>
    public static bool IsWellFormed(Record record)
    {
        try
        {
            return record.Kind switch
            {
                RecordKind.Charter => record.Subject.IsEmpty && IsValid(record.GetBody(V1.Charter.Parser)),
                RecordKind.Entry => CatalogueEntryCodec.IsValid(record.GetBody(V1.Entry.Parser), record.Subject),
                RecordKind.Commit => CommitCodec.IsValid(record),
                RecordKind.Node => record.Subject.IsEmpty && IsValid(record.GetBody(V1.Node.Parser)),
                RecordKind.Holding => record.Subject.Length == 32 && IsValid(record.GetBody(V1.Holding.Parser)),
                RecordKind.Claim => record.Subject.Length == 36 && record.GetBody(V1.Claim.Parser) is not null,
                RecordKind.ReleaseIntent => record.Subject.Length == 36 &&
                    IsValid(record.GetBody(V1.ReleaseIntent.Parser)),
                RecordKind.Observation => record.Subject.Length == 32 &&
                    record.GetBody(V1.Observation.Parser) is not null,
                // A report with a subject is forwarded even if it is invalid, because older versions do that.
                RecordKind.AuditReport => !record.Subject.IsEmpty ||
                    AuditReportCodec.IsValid(record.GetBody(V1.AuditReport.Parser)),
                RecordKind.Proposal => IsValid(record.GetBody(V1.Proposal.Parser), record.Subject),
                RecordKind.Refusal => record.Subject.Length == 64 &&
                    IsValid(record.GetBody(V1.Refusal.Parser)),
                RecordKind.Renewal => LeaseRenewalCodec.IsValid(record),
                _ => true,
            };
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return false;
        }
    }

    /// <summary>Decodes a well-formed record of the network rules.</summary>
    public static Charter MapCharter(Record record)
    {
        var body = V1.Charter.Parser.ParseFrom(record.Body);
        var curators = body.Curators.Select(
            c => new Curator([.. c.Key.Span], (long)c.ExpiresMs, c.Scope, (long)c.BudgetBytes));
        return new Charter(PlainText.Sanitise(body.Name), [.. curators], ReadPolicy(body.Policy))
        {
            FounderNode = Hash256.TryRead(body.FounderNode.Span, out var node) ? new NodeId(node) : null,
        };
    }

    /// <summary>Encodes network rules that have no curators.</summary>
    public static V1.Charter MapCharter(string name, ReplicationPolicy policy, NodeId? founderNode = null) =>
        MapCharter(new Charter(name, [], policy) { FounderNode = founderNode });

    /// <summary>Encodes the network rules.</summary>
    public static V1.Charter MapCharter(Charter charter)
    {
        var body = new V1.Charter
        {
            Name = charter.Name,
            FounderNode = ByteString.CopyFrom(charter.FounderNode?.Hash.ToArray() ?? []),
            Policy = new V1.Policy
            {
                Copies = (uint)charter.Policy.Copies,
                Pace = charter.Policy.Timings == TimingProfile.Drill ? V1.PaceName.Drill : V1.PaceName.Real,
                Domains = (V1.DomainRule)charter.Policy.Domains,
                SliceBytes = (ulong)charter.Policy.SliceBytes,
                Private = charter.Policy.IsPrivate,
                MakeRoom = charter.Policy.RebalancesWhenFull,
                Rescue = charter.Policy.RescuesSingleCopies,
                Approval = charter.Policy.RequiresApproval,
            },
        };
        body.Curators.AddRange(charter.Curators.Select(c => new V1.Curator
        {
            Key = ByteString.CopyFrom(c.PublicKey.AsSpan()),
            ExpiresMs = (ulong)c.ExpiresMs,
            Scope = c.Scope,
            BudgetBytes = (ulong)c.BudgetBytes,
        }));
        return body;
    }

    /// <summary>Decodes a well-formed catalogue entry record.</summary>
    public static CatalogueEntry MapEntry(Record record) =>
        CatalogueEntryCodec.Map(V1.Entry.Parser.ParseFrom(record.Body));

    /// <summary>Encodes a catalogue entry with all its commits, which may be too many for a record.</summary>
    public static V1.Entry MapEntry(CatalogueEntry entry) => CatalogueEntryCodec.Map(entry);

    /// <summary>Encodes a catalogue entry in at most a record's size, by leaving out its oldest commits.</summary>
    public static V1.Entry MapBoundedEntry(CatalogueEntry entry) =>
        CatalogueEntryCodec.FitCommits(MapEntry(entry with { Attachments = [] }), entry.Commits);

    /// <summary>Encodes a catalogue entry with explicit dates, such as those of the entry that it replaces.</summary>
    public static V1.Entry MapEntry(CatalogueEntry entry, CatalogueEntryDates dates)
    {
        var body = CatalogueEntryCodec.Map(entry);
        body.Dates = CatalogueEntryCodec.WriteDates(dates);
        return body;
    }

    /// <summary>
    /// Encodes a model's withdrawal that a curator made and the founder is to re-sign. The founder's withdrawals
    /// normally override all curators' entries; the "inherited" mark prevents that.
    /// </summary>
    public static V1.Entry CreateInheritedWithdrawal(CatalogueEntry entry, CatalogueEntryDates dates)
    {
        var body = MapEntry(entry with { Active = false }, dates);
        body.Inherited = true;
        return body;
    }

    /// <summary>Decodes a well-formed catalogue entry record, including its author and dates.</summary>
    public static AuthoredCatalogueEntry ReadCuratedEntry(Record record) =>
        new(record.Author, MapEntry(record), ReadEntryDates(record))
        {
            IsInherited = record.GetBody(V1.Entry.Parser) is { Inherited: true, State: not V1.EntryState.Active },
        };

    /// <summary>Whether a catalogue entry, or a request to add one, has an invalid model name or revision.</summary>
    public static bool IsMisnamed(Record record) => record.Kind switch
    {
        RecordKind.Entry => record.GetBody(V1.Entry.Parser) is { State: V1.EntryState.Active } entry
            && !CatalogueEntryCodec.HasValidNames(entry),
        RecordKind.Proposal => !record.IsRetraction
            && !CatalogueEntryCodec.HasValidNames(record.GetBody(V1.Proposal.Parser).Entry),
        _ => false,
    };

    /// <summary>Returns when the catalogue entry in a well-formed record was added and last changed.</summary>
    public static CatalogueEntryDates ReadEntryDates(Record record) => CatalogueEntryCodec.ReadDates(record);

    /// <summary>Parses a catalogue entry body that is stored outside a record; null if it is malformed.</summary>
    public static CatalogueEntry? ParseEntry(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var body = V1.Entry.Parser.ParseFrom(bytes);
            return CatalogueEntryCodec.IsValid(body, body.InfoHashV2.Span) ? CatalogueEntryCodec.Map(body) : null;
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
    }

    /// <summary>Decodes a well-formed proposal to add a model. Does not include any rejection of it.</summary>
    public static CatalogueProposal MapProposal(Record record)
    {
        var body = V1.Proposal.Parser.ParseFrom(record.Body);
        return new CatalogueProposal(
            record.Author, CatalogueEntryCodec.Map(body.Entry), PlainText.Sanitise(body.Note), record.IssuedMs,
            RejectionReason: null);
    }

    /// <summary>Encodes a request to add a model to the catalogue.</summary>
    public static V1.Proposal MapProposal(CatalogueEntry entry, string note) =>
        new() { Entry = MapBoundedEntry(entry), Note = note };

    /// <summary>Parses the body of a refusal record, which rejects a model proposed for the catalogue.</summary>
    public static V1.Refusal ReadRefusal(Record record) => record.GetBody(V1.Refusal.Parser);

    /// <summary>Builds the subject of a proposal's rejection: the model id followed by the proposer's id.</summary>
    public static byte[] CreateRefusalSubject(Hash256 model, NodeId proposer) =>
        [.. model.ToArray(), .. proposer.Hash.ToArray()];

    /// <summary>Returns the requesting node's id from a record that rejects a request to add a model.</summary>
    public static NodeId GetProposer(Record record) => new(new Hash256(record.Subject[32..]));

    /// <summary>Parses the body of a node record, with its labels and version as <see cref="PlainText"/>.</summary>
    public static V1.Node ReadNode(Record record)
    {
        var body = record.GetBody(V1.Node.Parser);
        var plain = (
            PlainText.Sanitise(body.Operator), PlainText.Sanitise(body.Site), PlainText.Sanitise(body.Version),
            NodeName.Validate(body.Name) is null ? body.Name : "");
        if (plain == (body.Operator, body.Site, body.Version, body.Name)) return body;
        body = body.Clone();
        (body.Operator, body.Site, body.Version, body.Name) = plain;
        return body;
    }

    /// <summary>Parses the body of a record that lists the model slices that a node stores.</summary>
    public static V1.Holding ReadHolding(Record record) => record.GetBody(V1.Holding.Parser);

    /// <summary>Parses the body of a record that announces that a node is fetching a model slice.</summary>
    public static V1.Claim ReadClaim(Record record) => record.GetBody(V1.Claim.Parser);

    /// <summary>Parses the body of a record that announces that a node plans to delete a model slice.</summary>
    public static V1.ReleaseIntent ReadReleaseIntent(Record record) => record.GetBody(V1.ReleaseIntent.Parser);

    /// <summary>Parses the body of an observation record, in which a monitor reports on another node.</summary>
    public static V1.Observation ReadObservation(Record record) => record.GetBody(V1.Observation.Parser);

    /// <summary>Returns the model id of a record about storing, fetching or deleting model slices.</summary>
    public static Hash256 GetModel(Record record) => new(record.Subject[..32]);

    /// <summary>Returns the model slice number of a record that announces a fetch or a deletion.</summary>
    public static int GetSlice(Record record) =>
        (int)(BinaryPrimitives.ReadUInt32BigEndian(record.Subject[32..]) & int.MaxValue);

    /// <summary>Builds a fetch or deletion record's <see cref="Record.Subject"/>: model id, then slice.</summary>
    public static byte[] CreateSliceSubject(Hash256 model, int slice)
    {
        var subject = new byte[36];
        model.CopyTo(subject);
        BinaryPrimitives.WriteUInt32BigEndian(subject.AsSpan(32), (uint)slice);
        return subject;
    }

    /// <summary>
    /// Parses a body that <see cref="IsWellFormed"/> does not check, because older daemons forward it unread and must
    /// not be penalised for that. A malformed body reads as empty.
    /// </summary>
    internal static T ReadOrEmpty<T>(Record record, MessageParser<T> parser) where T : class, IMessage<T>, new()
    {
        try
        {
            return record.GetBody(parser);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return new T();
        }
    }

    internal static bool HasSlice(ByteString bitmap, int slice) =>
        slice >> 3 < bitmap.Length && (bitmap[slice >> 3] >> (slice & 7) & 1) != 0;

    private static ReplicationPolicy ReadPolicy(V1.Policy body) => new(
        (int)body.Copies, body.Pace == V1.PaceName.Drill ? TimingProfile.Drill : TimingProfile.Real,
        body.Domains == V1.DomainRule.Node ? FailureDomainRule.Node : FailureDomainRule.Subnet, (long)body.SliceBytes)
    {
        IsPrivate = body.Private,
        RebalancesWhenFull = body.MakeRoom,
        RescuesSingleCopies = body.Rescue,
        RequiresApproval = body.Approval,
    };

    private static bool IsValid(V1.Charter body) =>
        body.Name.Length is > 0 and <= MaxTextLength && body.Curators.Count <= MaxCurators &&
        body.Curators.All(c => c.Key.Length is > 0 and <= MaxKeyLength && c.ExpiresMs < 1UL << 53 &&
            c.Scope.Length <= MaxTextLength && c.BudgetBytes <= 1UL << 60) &&
        body.Policy is { Copies: >= 1 and <= 64, SliceBytes: >= 1 << 20 and <= 1UL << 40 };

    private static bool IsValid(V1.Proposal body, ReadOnlySpan<byte> subject) =>
        body.Note.Length <= MaxTextLength && body.Entry is { State: V1.EntryState.Active } entry &&
        CatalogueEntryCodec.IsValid(entry, subject);

    private static bool IsValid(V1.Refusal body) =>
        body.Model.Length is > 0 and <= MaxTextLength && body.Reason.Length is > 0 and <= MaxTextLength;

    private static bool IsValid(V1.Node body) =>
        body.Endpoints.Count <= 4 && body.Endpoints.All(IsValid) && body.Operator.Length <= MaxTextLength &&
        body.Site.Length <= MaxTextLength && body.Version.Length <= MaxTextLength &&
        body.DonatedBytes <= 1UL << 60 && body.FreeBytes <= 1UL << 60 && DeclineRuleCodec.IsValid(body.Declines) &&
        (body.Country.Length == 0 || IsCountry(body.Country));

    /// <summary>Whether the text has the form of an ISO 3166-1 alpha-2 code: two upper-case letters.</summary>
    public static bool IsCountry(string text) => text.Length == 2 && text.All(char.IsAsciiLetterUpper);

    private static bool IsValid(V1.Endpoint endpoint) =>
        endpoint.Ip.Length is 4 or 16 && endpoint.GossipPort <= 65535 && endpoint.TorrentPort <= 65535;

    private static bool IsValid(V1.Holding body) =>
        body.Verified.Length <= MaxSlices / 8 && body.Releasing.Length <= MaxSlices / 8 &&
        body.Trash.Length <= MaxSlices / 8 && body.Away.Length <= MaxSlices / 8 && body.AwaySinceMs < 1UL << 53;

    private static bool IsValid(V1.ReleaseIntent body) =>
        body.TicketMs < 1UL << 53 && body.Reason.Length <= MaxTextLength;
}
