using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Server;
using Predastore.Shards;
using Predastore.Shards.Placement;

namespace Predastore.Host.Deployment.Joining;

/// <summary>Which authenticated hosts may found or join a cluster. A refusal is a <see cref="StartupException"/>. Pure.</summary>
internal static class AdmissionRules
{
    public const string NewToken = "create a new one with 's3d token DIR' on a member host";
    public const string OtherRoot = "it has different root credentials; set the same ones on all hosts";

    // A token lasts a day at most, and no cluster admits this many hosts in a day.
    private const int SpentTokensMax = 512;

    public static bool AreSame(RootKey? one, RootKey? other) => (one?.Id, one?.Secret) == (other?.Id, other?.Secret);

    public static string OtherHosts(IEnumerable<string> hosts)
        => $"its host list is {string.Join(' ', hosts)}; use the same list on all hosts";

    /// <summary>The first definition. The first applicant becomes node 1.</summary>
    public static ClusterDefinition Found(string id, IEnumerable<Applicant> applicants, string region, SharedSettings settings)
    {
        ClusterDefinition definition = applicants.Aggregate(
            new ClusterDefinition(id, region, 1, 0, settings),
            (all, one) => all.Add(one));
        RequireWithinLimits(definition);
        return definition with { Data = definition.Recommended().Data, Parity = definition.Recommended().Parity };
    }

    /// <summary>The member that an applicant is, or replaces; null for an additional host.</summary>
    public static ClusterMember? MemberOf(ClusterDefinition definition, Applicant applicant)
    {
        ClusterMember? member = definition.Members.FirstOrDefault(one => one.Enrollment == applicant.EnrollmentHash())
            ?? definition.At(applicant.Host);
        return member is null || member.Disks.Count <= applicant.Directories.Count ? member : throw new StartupException(
            $"{applicant.Host} is node {member.Node} with {member.Disks.Count} {Plural.Word(member.Disks.Count, "disk")}; "
            + $"specify as many directories, or first run 's3d admin node remove --node {member.Node}'");
    }

    /// <summary>Adds an applicant, or lets it replace the member at its address. A repeated request changes nothing.</summary>
    /// <param name="definition">As the metadata has it.</param>
    /// <param name="applicant">The host.</param>
    /// <param name="token">Null if the host has proved the cluster secret.</param>
    /// <param name="now">The time.</param>
    public static ClusterDefinition Admit(ClusterDefinition definition, Applicant applicant, JoinToken? token, DateTimeOffset now)
    {
        string enrollment = applicant.EnrollmentHash();
        if (token is not null)
            definition = Spend(definition, token, enrollment, now);
        if (MemberOf(definition, applicant) is { } member)
        {
            // A host that boots without its mounts looks like a wiped one, and would rebuild everything on its system disk.
            string? unmounted = applicant.Places?.Select(one => MountRules.WhyUnmounted(one.Key, one.Value, member.Mounts))
                .FirstOrDefault(why => why is not null);
            return unmounted is null
                ? definition.With(member with { Enrollment = enrollment })
                : throw new StartupException(unmounted);
        }

        string[] hosts = [.. definition.Members.Select(one => one.Location.Host).Distinct()];
        _ = HostsAndDisks.ReadHosts([.. hosts, applicant.Host]);
        if (applicant.DataOf is not null)
            throw new StartupException("the directories hold the data of another node; start it at that node's address");
        if (token is null && applicant.Hosts.Count > 0 && hosts.Except(applicant.Hosts).Any())
            throw new StartupException($"{OtherHosts(hosts)}, with this host added");
        if (applicant is { Directories.Count: > ServerWords.FoldersMax } or { Directories.Count: 0, MetadataDirectory: null })
            throw new StartupException($"a host has 1 to {ServerWords.FoldersMax} data directories, or only --metadata-dir");
        return RequireWithinLimits(definition.Add(applicant));
    }

    /// <summary>Gives empty directories of a member the next disk IDs.</summary>
    public static ClusterDefinition AddDisks(
        ClusterDefinition definition, uint node, IEnumerable<(string Directory, DiskLayout? Layout)> disks)
    {
        if (definition.Find(node)!.IsLeaving)
            throw new StartupException($"node {node} is leaving the cluster");
        return RequireWithinLimits(disks.Aggregate(definition, (all, disk) => all.AddDisk(node, disk.Directory, disk.Layout)));
    }

    /// <summary>Refuses a definition whose disks would not fit into a ring.</summary>
    public static ClusterDefinition RequireWithinLimits(ClusterDefinition definition)
    {
        int[] weights = [.. definition.Members.SelectMany(
            one => one.Disks.Select(id => one.Location.Layouts?.GetValueOrDefault(id)?.Weight ?? 1))];
        if (weights.Length > HostList.DisksMax)
            throw new StartupException($"a cluster has at most {HostList.DisksMax} disks; specify fewer directories");
        return weights.Sum() <= Ring.WeightSumMax ? definition : throw new StartupException(
            $"the weights of all disks add up to {weights.Sum()}, and the limit is {Ring.WeightSumMax}; "
            + "use a smaller --weight, because only the ratio counts");
    }

    private static ClusterDefinition Spend(ClusterDefinition definition, JoinToken token, string enrollment, DateTimeOffset now)
    {
        SpentToken? spent = definition.SpentTokens.FirstOrDefault(one => one.Id == token.Id);
        if (spent is not null && (spent.Enrollment != enrollment || definition.Members.All(one => one.Enrollment != enrollment)))
            throw new StartupException($"this token was already used; {NewToken}");
        if (now >= token.Expires)
            throw new StartupException($"this token expired at {TimeText.FormatMinute(token.Expires)}; {NewToken}");
        return spent is not null ? definition : definition with
        {
            SpentTokens = [.. definition.SpentTokens.TakeLast(SpentTokensMax - 1), new SpentToken(token.Id, enrollment)],
        };
    }
}
