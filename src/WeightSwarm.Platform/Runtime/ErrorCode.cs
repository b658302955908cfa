namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Why a command failed. Scripts see these names in kebab case (<see cref="EnumNames"/>), so none may be renamed.
/// </summary>
/// <remarks>
/// The codes are grouped by the <see cref="ExitCode"/> that they imply: a code's number is its exit code times 1000,
/// plus its position in the group. The numbers are never stored or sent. Add a new code at the end of its group.
/// </remarks>
public enum ErrorCode
{
    // Exit code 1: a general failure

    /// <summary>No other code applies.</summary>
    Failure = 1_000,
    /// <summary>The user did not confirm the action.</summary>
    NotConfirmed,
    /// <summary>The server does not speak the Hugging Face API.</summary>
    NoHub,
    /// <summary>A stored job is invalid.</summary>
    BadJob,
    /// <summary>The job's donated folder has been forgotten.</summary>
    DonationGone,
    /// <summary>The partial download has disappeared.</summary>
    DownloadGone,
    /// <summary>The job was cancelled or replaced.</summary>
    Cancelled,
    /// <summary>A verified file could not be moved into place.</summary>
    Publish,
    /// <summary>A disk failed during a download or restore.</summary>
    Disk,
    /// <summary>A file operation of the CLI failed.</summary>
    Io,
    /// <summary>The path cannot be written.</summary>
    NotWritable,
    /// <summary>The daemon cannot read the path.</summary>
    Unreadable,
    /// <summary>A system tool failed.</summary>
    ProgramFailed,
    /// <summary>The service's folder could not be created.</summary>
    FolderNotMade,
    /// <summary>The volume could not be mounted again.</summary>
    MountFailed,
    /// <summary>The daemon ended the call without a result.</summary>
    NoResult,
    /// <summary>The running daemon is of an earlier minor version than the CLI.</summary>
    OldDaemon,
    /// <summary>The daemon cannot start as it is set up.</summary>
    Setup,
    /// <summary>The database cannot be used.</summary>
    Store,
    /// <summary>The database is corrupt.</summary>
    StoreDamaged,

    // Exit code 2: an argument, option or setting is invalid

    /// <summary>The command line or an answer is invalid.</summary>
    Usage = 2_000,
    /// <summary>The daemon rejected the request without a more specific code.</summary>
    InvalidArgument,
    /// <summary>Not HOST:PORT.</summary>
    BadAddress,
    /// <summary>Not an intact key backup.</summary>
    BadBackup,
    /// <summary>The number of copies is out of range.</summary>
    BadCopies,
    /// <summary>The deadline is too far away.</summary>
    BadDeadline,
    /// <summary>Not a kind of failure domain.</summary>
    BadDomains,
    /// <summary>An option conflicts with --drill.</summary>
    BadDrill,
    /// <summary>The pause is too long.</summary>
    BadDuration,
    /// <summary>A variable that sudo sets is malformed.</summary>
    BadEnvironment,
    /// <summary>A search needs either text or a hash.</summary>
    BadFind,
    /// <summary>A pattern of --files is empty or too long.</summary>
    BadGlob,
    /// <summary>A decline rule's hash is malformed or not alone.</summary>
    BadHash,
    /// <summary>Not a safety label.</summary>
    BadHazard,
    /// <summary>Not the URL of a hub.</summary>
    BadHub,
    /// <summary>The invite is malformed.</summary>
    BadInvite,
    /// <summary>Not a kind of history event.</summary>
    BadKind,
    /// <summary>A node's name or label is invalid.</summary>
    BadLabel,
    /// <summary>A decline rule's licence is invalid.</summary>
    BadLicence,
    /// <summary>A budget or term is out of range.</summary>
    BadLimit,
    /// <summary>The link has no info-hash.</summary>
    BadMagnet,
    /// <summary>The model is missing from the request or malformed.</summary>
    BadModel,
    /// <summary>A name is malformed or too long.</summary>
    BadName,
    /// <summary>A number is malformed, or does not apply.</summary>
    BadNumber,
    /// <summary>The origin's URL is malformed or not allowed.</summary>
    BadOrigin,
    /// <summary>Not a timing profile.</summary>
    BadPace,
    /// <summary>The dashboard's password is not acceptable.</summary>
    BadPassword,
    /// <summary>The path is relative or otherwise unusable.</summary>
    BadPath,
    /// <summary>A pattern of --include or --exclude is invalid.</summary>
    BadPattern,
    /// <summary>A piece bitmap has the wrong length.</summary>
    BadPieces,
    /// <summary>A rate limit is out of range.</summary>
    BadRate,
    /// <summary>The reason is empty or too long.</summary>
    BadReason,
    /// <summary>Notifications cannot be sent to this address.</summary>
    BadReceiver,
    /// <summary>The revision is malformed.</summary>
    BadRevision,
    /// <summary>A curator's scope is malformed.</summary>
    BadScope,
    /// <summary>The percentage to donate is out of range.</summary>
    BadShare,
    /// <summary>A size is out of range.</summary>
    BadSize,
    /// <summary>The slice size is out of range.</summary>
    BadSlice,
    /// <summary>An argument conflicts with --take-over.</summary>
    BadTakeOver,
    /// <summary>The torrent is malformed or unsuitable.</summary>
    BadTorrent,
    /// <summary>Not the URL of a site.</summary>
    BadUrl,
    /// <summary>Not a supported scenario.</summary>
    BadWhatIf,
    /// <summary>Not a time window.</summary>
    BadWhen,
    /// <summary>A decline rule has no condition.</summary>
    NoCriterion,
    /// <summary>A limit has no value.</summary>
    NoRate,
    /// <summary>The name and --revision disagree.</summary>
    TwoRevisions,
    /// <summary>--files is given too often.</summary>
    TooManyGlobs,
    /// <summary>The list of rules is full.</summary>
    TooManyRules,
    /// <summary>The name has several matches.</summary>
    Ambiguous,
    /// <summary>The named member is this node.</summary>
    OwnNode,
    /// <summary>No file is selected.</summary>
    Empty,
    /// <summary>The model's name cannot be determined.</summary>
    NoName,
    /// <summary>A new model needs a licence.</summary>
    NoLicence,
    /// <summary>The licence is not recognised.</summary>
    UnknownLicence,
    /// <summary>The revision has no weight files.</summary>
    NoWeights,
    /// <summary>The folder contains more than one model.</summary>
    SeveralModels,
    /// <summary>The cache has more than one revision.</summary>
    SeveralRevisions,
    /// <summary>A pattern of --include has no effect.</summary>
    IncludeLeavesNothingOut,
    /// <summary>The model has more files than a torrent may.</summary>
    TooManyFiles,
    /// <summary>The files cannot become a model.</summary>
    Unsuitable,
    /// <summary>The hub is this daemon.</summary>
    OwnAddress,
    /// <summary>The address is not that of a model or dataset.</summary>
    NoModel,
    /// <summary>The source to follow is too large to list.</summary>
    TooManyModels,
    /// <summary>Ollama needs exactly one GGUF file.</summary>
    SeveralFiles,
    /// <summary>HOME is not set.</summary>
    NoHome,
    /// <summary>The folder does not exist.</summary>
    NoFolder,
    /// <summary>The path is a file.</summary>
    NotAFolder,
    /// <summary>A systemd unit cannot contain the path.</summary>
    PathNotRepresentable,
    /// <summary>The state folder cannot be determined.</summary>
    NoStateFolder,
    /// <summary>The control socket's path would be too long.</summary>
    StateFolderPathTooLong,
    /// <summary>The configuration is invalid or missing.</summary>
    Configuration,

    // Exit code 3: a name matches nothing

    /// <summary>A search has no result.</summary>
    NotFound = 3_000,
    /// <summary>The folder is not donated.</summary>
    NoSuchDonation,
    /// <summary>The model has no matching file.</summary>
    NoSuchFile,
    /// <summary>The download job is unknown or has ended.</summary>
    NoSuchJob,
    /// <summary>No model has the name.</summary>
    NoSuchModel,
    /// <summary>No member has the name or id.</summary>
    NoSuchNode,
    /// <summary>The path does not exist.</summary>
    NoSuchPath,
    /// <summary>Nobody has proposed the model.</summary>
    NoSuchProposal,
    /// <summary>Not exactly one recipient matches.</summary>
    NoSuchReceiver,
    /// <summary>The repository lacks the revision.</summary>
    NoSuchRevision,
    /// <summary>No rule matches.</summary>
    NoSuchRule,
    /// <summary>The hub does not list the source to follow.</summary>
    NoSuchSource,
    /// <summary>The machine has no such account.</summary>
    NoSuchUser,
    /// <summary>No recipient is configured.</summary>
    NoReceiver,
    /// <summary>The hub has removed the repository or file.</summary>
    Gone,
    /// <summary>The entry has no commit proof.</summary>
    NoProof,
    /// <summary>This node has nothing of the model to verify.</summary>
    NotHeld,
    /// <summary>The site lacks a file.</summary>
    NotOnSite,

    // Exit code 4: the daemon cannot be reached

    /// <summary>No daemon answers on the control socket.</summary>
    DaemonUnreachable = 4_000,
    /// <summary>This user may not open the control socket.</summary>
    DaemonNotPermitted,

    // Exit code 5: a rule, a permission or the current state does not allow it

    /// <summary>A rule or a server does not allow it.</summary>
    Refused = 5_000,
    /// <summary>The list of recipients is full.</summary>
    TooManyReceivers,
    /// <summary>This node belongs to no network.</summary>
    NoNetwork,
    /// <summary>This node already belongs to a network.</summary>
    HasNetwork,
    /// <summary>This node has not reached its network yet.</summary>
    NotJoined,
    /// <summary>This machine's clock disagrees with its peers'.</summary>
    ClockWrong,
    /// <summary>Only the founder may do this.</summary>
    NoFounder,
    /// <summary>Only the founder or a curator may do this.</summary>
    NoCurator,
    /// <summary>The member is still a curator.</summary>
    IsCurator,
    /// <summary>Another node catalogued the model, or the caller cannot read its files.</summary>
    NotYours,
    /// <summary>The curator's budget is too small.</summary>
    OverBudget,
    /// <summary>The network's list of curators is full.</summary>
    TooManyCurators,
    /// <summary>The list of approved and blocked members is full.</summary>
    TooManyMembers,
    /// <summary>This node has too many open proposals.</summary>
    TooManyProposals,
    /// <summary>The proposal differs from the one that was reviewed.</summary>
    ProposalChanged,
    /// <summary>Other nodes could hold more copies.</summary>
    NotAlone,
    /// <summary>There is no shortage of nodes to acknowledge.</summary>
    HasSpareNode,
    /// <summary>The model was withdrawn from the network.</summary>
    Withdrawn,
    /// <summary>The owner has unshared the model.</summary>
    Unshared,
    /// <summary>One of the owner's rules declines the model.</summary>
    Declined,
    /// <summary>A model and a dataset would share a name.</summary>
    NameTaken,
    /// <summary>A symbolic link leaves the model's folder.</summary>
    OutsideLink,
    /// <summary>The file is part of the daemon's state or configuration.</summary>
    DaemonFile,
    /// <summary>The files are in a donated folder.</summary>
    DonatedFiles,
    /// <summary>The model is already in a donated folder.</summary>
    Donated,
    /// <summary>The daemon may not contact the address.</summary>
    AddressRefused,
    /// <summary>The daemon contacts no other machine.</summary>
    StaysOnLoopback,
    /// <summary>The repository is private.</summary>
    Private,
    /// <summary>The repository's terms have not been accepted.</summary>
    Gated,
    /// <summary>The hub has disabled the repository.</summary>
    Disabled,
    /// <summary>The donation of the job's folder is ending.</summary>
    DonationReturned,
    /// <summary>The files contradict their entry or proof, or the owner declines them.</summary>
    Rejected,
    /// <summary>No follow rule accepts the model any more.</summary>
    Unwanted,
    /// <summary>A file is in the way.</summary>
    Exists,
    /// <summary>Another operation is using the target.</summary>
    Busy,
    /// <summary>Ollama needs a GGUF file.</summary>
    NoGguf,
    /// <summary>Ollama cannot load a split GGUF.</summary>
    SplitGguf,
    /// <summary>A hard link could not be created.</summary>
    NoLink,
    /// <summary>A hard link would cross file systems.</summary>
    OtherVolume,
    /// <summary>A private network's catalogue cannot be published.</summary>
    PrivateNetwork,
    /// <summary>This node has left the site's network.</summary>
    OtherNetwork,
    /// <summary>The folder holds another site.</summary>
    OtherSite,
    /// <summary>The folder must not be published.</summary>
    UnsafeFolder,
    /// <summary>The site could not be copied to its server.</summary>
    CopyFailed,
    /// <summary>The user is not signed in.</summary>
    NotLetIn,
    /// <summary>The request came from another page.</summary>
    NotThisPage,
    /// <summary>The password is set by a file.</summary>
    PasswordFromFile,
    /// <summary>The folder would not outlive its container.</summary>
    NotOnVolume,
    /// <summary>The donation is smaller than its contents.</summary>
    TooSmall,
    /// <summary>A running node uses the folder.</summary>
    InUse,
    /// <summary>This node is moving its copies away.</summary>
    Draining,
    /// <summary>The user's own folder has only part of the model.</summary>
    InPlace,
    /// <summary>The command requires root.</summary>
    NeedsRoot,
    /// <summary>The service's user cannot read the folder.</summary>
    NotReadable,
    /// <summary>The service could not be given access.</summary>
    FolderOutOfReach,
    /// <summary>The folder is another user's donation.</summary>
    FolderTaken,
    /// <summary>The service may not use the folder.</summary>
    SystemFolder,
    /// <summary>The service would be given a whole home folder.</summary>
    WholeHome,
    /// <summary>The volume's mount options exclude the service.</summary>
    MountOptions,
    /// <summary>The volume is in use and cannot be remounted.</summary>
    VolumeBusy,
    /// <summary>The volume is mounted read-only.</summary>
    ReadOnly,
    /// <summary>This caller may not do this.</summary>
    NotPermitted,
    /// <summary>This user cannot read the daemon's keys.</summary>
    PermissionDenied,
    /// <summary>Only the configuration can change this.</summary>
    IsConfigured,
    /// <summary>An option or variable overrides the setting.</summary>
    Overridden,
    /// <summary>The daemon names an unusual configuration file.</summary>
    UnexpectedFile,
    /// <summary>The keys could not be backed up or restored.</summary>
    Keys,
    /// <summary>This node already has another key.</summary>
    HasKey,

    // Exit code 6: data is damaged, or is not what it should be

    /// <summary>Data does not match its hashes or proof.</summary>
    VerificationFailed = 6_000,
    /// <summary>A weight file is structurally damaged.</summary>
    BrokenWeights,
    /// <summary>A file contradicts its recorded checksum.</summary>
    ChecksumMismatch,
    /// <summary>The folder has an unfinished download.</summary>
    Unfinished,
    /// <summary>The files changed while they were being added.</summary>
    Changed,
    /// <summary>The folder does not match the catalogued model.</summary>
    Differs,
    /// <summary>The server's data does not match its listed hash.</summary>
    WrongBytes,
    /// <summary>A stored file is damaged.</summary>
    Corrupt,
    /// <summary>The commit proof is invalid.</summary>
    ProofRefused,
    /// <summary>A site's file is damaged or forged.</summary>
    SiteInvalid,
    /// <summary>The site's key is not the one in the link.</summary>
    WrongSiteKey,
    /// <summary>A followed site contradicts what was pinned.</summary>
    SiteChanged,

    // Exit code 7: a timeout, or some data is unavailable

    /// <summary>Some data is unavailable.</summary>
    Incomplete = 7_000,
    /// <summary>The network's rules have not arrived yet.</summary>
    NoCharter,
    /// <summary>The rules are needed to decide this, and have not arrived.</summary>
    NoRules,
    /// <summary>The node left its network during the command.</summary>
    NetworkChanged,
    /// <summary>A proposal's metadata is unavailable.</summary>
    NoContent,
    /// <summary>The repository lacks files that the model needs.</summary>
    IncompleteUpload,
    /// <summary>The local files complete no slice.</summary>
    LessThanASlice,
    /// <summary>The hub does not respond.</summary>
    HubUnreachable,
    /// <summary>No peer supplied the metadata.</summary>
    NoPeer,
    /// <summary>No seeder sent data in time.</summary>
    NoSeeder,
    /// <summary>A follow rule's download timed out after some data arrived.</summary>
    SeederLeft,
    /// <summary>The daemon is stopping, and resumes the job when it starts.</summary>
    Stopped,
    /// <summary>The manifest or .torrent is unavailable.</summary>
    NoMetainfo,
    /// <summary>This node has not fetched the .torrent yet.</summary>
    MetainfoNotHere,
    /// <summary>The commit proof is unavailable.</summary>
    ProofNotHere,
    /// <summary>The model's files are not on this node.</summary>
    NotHere,
    /// <summary>The site does not respond.</summary>
    SiteUnreachable,
    /// <summary>The site lists models that this node has not learnt of.</summary>
    NotSynchronised,
    /// <summary>A lookup or preview did not finish in time.</summary>
    Timeout,
    /// <summary>The dashboard cannot serve the data now.</summary>
    Unavailable,
    /// <summary>The daemon did not respond in time.</summary>
    TimedOut,
    /// <summary>The daemon is stopping.</summary>
    Stopping,

    // Exit code 8: there is too little space

    /// <summary>The volume is full.</summary>
    NoSpace = 8_000,
    /// <summary>The target's file system cannot hold a file.</summary>
    FileTooLarge,
    /// <summary>Too little space is donated, or can be.</summary>
    NoRoom,
    /// <summary>The size exceeds a limit or the volume.</summary>
    TooLarge,

    // Exit code 130: Ctrl-C

    /// <summary>The user interrupted the command.</summary>
    Interrupted = 130_000,
}
