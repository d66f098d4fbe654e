using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Host.Terminal;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// Makes a host a member. It asks the other hosts until a member admits it. Only the first host of the list founds a cluster, and
/// only if every other host has just responded that it is empty and has the same list. So a wiped host never founds a second one.
/// </summary>
internal sealed class Enrollment(
    ServerSettings settings, SharedSettings shared, ClusterFlags flags, PeerContacts contacts, Applicant self,
    CommandContext context) : IPeerService
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), Patience = TimeSpan.FromHours(1);
    private static readonly TimeSpan AdviceAfter = TimeSpan.FromSeconds(5);

    // The other hosts ask twice a second, and so hear of a refusal before the founder exits.
    private static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(2);

    private readonly HashSet<string> _printed = [];
    private readonly TakeoverFormation? _takeover = settings.TakesOver ? new(MinioImportStart.OptionsOf(settings)!) : null;
    private volatile string? _refusal;

    public ClusterAuthority? Authority => null;

    /// <exception cref="StartupException">The cluster refuses this host, or does not respond for an hour.</exception>
    public async Task RunAsync(string bind, CancellationToken cancel)
    {
        var client = new PeerClient(flags.Token?.Credential() ?? contacts.Secret ?? contacts.RootPassword!, flags.Token?.Pin);
        HostPort[] others = [.. flags.Contacts.Where(peer => peer.Host != self.Host)];
        var own = new HostPort(bind, (self.Ports ?? PeerPorts.Default).Membership);
        await using PeerListener listener = await PeerListener.StartAsync(own, this, cancel);
        for (long started = context.Time.GetTimestamp(); ; await Task.Delay(Pause, context.Time, cancel))
        {
            PeerResponse[] responses = await Task.WhenAll(
                others.Select(host => client.AskAsync(host, new PeerRequest(self), cancel)));
            if (await TryFinishAsync(responses, client, others, cancel))
                return;
            (string Host, PeerResponse Response)[] problems =
                [.. others.Select(peer => peer.Host).Zip(responses).Where(one => one.Second.Problem is not null)];
            if (Array.Find(problems, one => one.Response.IsFinal) is ({ } member, var refusal))
                throw new StartupException($"cannot join the cluster at {member}: {refusal.Problem}", ExitCode.Refused);
            string[] lines = [.. problems.Select(one => $"waiting for {one.Host}: {one.Response.Problem}")];
            if (problems.Length == others.Length && context.Time.GetElapsedTime(started) > AdviceAfter)
                lines = [.. lines, $"if this host was wiped, and those have retired, {Application.RejoinAdvice(settings)}"];
            if (context.Time.GetElapsedTime(started) > Patience)
                throw new StartupException(
                    $"gave up after an hour of {string.Join(". ", lines.DefaultIfEmpty($"waiting for {others[0].Host}"))}");
            foreach (string line in lines.Where(_printed.Add))
                await context.Error.WriteLineAsync($"s3d: {line}", cancel);
            _printed.IntersectWith(lines);
        }
    }

    public (Scram? Credential, string Refusal) CredentialOf(string user) => contacts.CredentialOf(user);

    public Task<PeerResponse> RespondAsync(string user, PeerRequest request, CancellationToken cancel)
    {
        if (request.Drives is { } drives && _takeover is not null && flags is { List: not null, Token: null })
            return _takeover.RespondAsync(drives, cancel);
        return Task.FromResult(_refusal is { } refusal ? new PeerResponse(refusal, IsFinal: true)
            : WhyNotFound(request.Applicant) is { } problem ? new PeerResponse(problem) : new PeerResponse(Empty: self));
    }

    private void Store(MemberState state, ClusterSecrets secrets, byte[] masterKeys)
        => new MemberDirectories(settings.AllDirectories)
            .Create(state with { Secrets = secrets.Encrypt(masterKeys), IsJoining = true });

    private void SplitKey(ClusterDefinition definition)
    {
        if (StoreKeys.IsKeptElsewhere(settings.MasterKeyFiles, StoreKeys.MasterFileOf(settings.AllDirectories[0])))
            return;
        var tolerance = new Tolerance(definition.Parity, definition.Members.Count(member => member.Disks.Count > 0));
        new KeySplitter(new HostState(context.Environment).Directory).Begin(settings.AllDirectories, settings.Folders, tolerance);
    }

    private string? WhyNotFound(Applicant? other) => other switch
    {
        _ when flags is { List: null } or { Token: not null } => "it is itself waiting to join a cluster",
        null or { Hosts: [] } => "it is not a member of a cluster yet",
        _ when (self.DataOf ?? other.DataOf) is not null
            => $"{(self.DataOf is null ? other : self).Host} holds data, so no new cluster is created; start a member host",
        _ when !other.Hosts.SequenceEqual(self.Hosts) => AdmissionRules.OtherHosts(self.Hosts),
        _ when !AdmissionRules.AreSame(other.Root, self.Root) => AdmissionRules.OtherRoot,
        _ when !self.Hosts.Contains(self.Host) || other.Host == self.Host => $"it calls itself {self.Host}; correct --advertise",
        _ => null,
    };

    private async Task<bool> TryFinishAsync(
        PeerResponse[] responses, PeerClient client, HostPort[] others, CancellationToken cancel)
    {
        if (responses.Select(response => response.Welcome).FirstOrDefault(one => one is not null) is { } welcome)
        {
            if (welcome.State is { IsAdditional: false, Definition.Version: > 0 })
                context.Error.WriteLine($"s3d: this host takes the place of node {welcome.State.Node}, which had its address");
            if (welcome.MaySplitKey)
                SplitKey(welcome.State.Definition);
            MemberKeys.Install(welcome.MasterKeys, settings.MasterKeyFiles, settings.AllDirectories[0]);
            Store(welcome.State, welcome.Secrets, welcome.MasterKeys);
            return true;
        }

        Applicant[] empty = [self, .. responses.Select(response => response.Empty).OfType<Applicant>()];
        if (!empty.Select(applicant => applicant.Host).SequenceEqual(self.Hosts))
            return false;
        string region = settings.Region ?? StoreNote.DefaultRegion;
        ClusterDefinition definition =
            settings.Parity.ApplyTo(AdmissionRules.Found(Guid.NewGuid().ToString("N"), empty, region, shared));
        if (_takeover is not null)
            definition = await CheckDrivesAsync(_takeover, definition, client, others, cancel);
        SplitKey(definition);
        var keys = new StoreKeys(StorePaths.OwnOf(settings.AllDirectories[0]));
        string[] files = keys.Masters(settings.MasterKeyFiles, isNew: true);
        NodeFiles.CheckMasterKeys(files);
        Store(new MemberState(1, definition), ClusterSecrets.Create(), MemberKeys.Read(files));
        return true;
    }

    private async Task<ClusterDefinition> CheckDrivesAsync(
        TakeoverFormation takeover, ClusterDefinition definition, PeerClient client, HostPort[] others, CancellationToken cancel)
    {
        (int, int) usual = (definition.Data, definition.Parity);
        try
        {
            definition = await takeover.CheckAsync(definition, client, others, cancel);
        }
        catch (StartupException refusal)
        {
            _refusal = refusal.Message;
            await Task.Delay(RefusalTime, context.Time, cancel);
            throw;
        }

        if ((definition.Data, definition.Parity) != usual)
            await context.Error.WriteLineAsync(
                $"s3d: {TakeoverLayout.Explain(new(definition.Data, definition.Parity, 0))}", cancel);
        return definition;
    }
}
