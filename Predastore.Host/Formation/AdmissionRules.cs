using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Standalone;
using Predastore.Shards;

namespace Predastore.Host.Formation;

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
            (all, one) => all.Add(one.Host, one.Directories, one.EnrollmentHash(), one.Ports));
        return definition with { Data = definition.Recommended().Data, Parity = definition.Recommended().Parity };
    }

    /// <summary>The member that an applicant is, or replaces; null for an additional host.</summary>
    public static ClusterMember? MemberOf(ClusterDefinition definition, Applicant applicant)
    {
        ClusterMember? member = definition.Members.FirstOrDefault(one => one.Enrollment == applicant.EnrollmentHash())
            ?? definition.At(applicant.Host);
        return member is null || member.Disks.Count == applicant.Directories.Count ? member : throw new StartupException(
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
            return definition.With(member with { Enrollment = enrollment });

        string[] hosts = [.. definition.Members.Select(one => one.Location.Host).Distinct()];
        _ = ClusterPlan.ReadHosts([.. hosts, applicant.Host]);
        if (applicant.DataOf is not null)
            throw new StartupException("the directories hold the data of another node; start it at that node's address");
        if (token is null && applicant.Hosts.Count > 0 && hosts.Except(applicant.Hosts).Any())
            throw new StartupException($"{OtherHosts(hosts)}, with this host added");
        if (applicant.Directories.Count is 0 or > ServerWords.FoldersMax
            || definition.Members.Sum(one => one.Disks.Count) + applicant.Directories.Count > HostList.DisksMax)
            throw new StartupException($"a cluster has at most {HostList.DisksMax} disks; specify fewer directories");
        return definition.Add(applicant.Host, applicant.Directories, enrollment, applicant.Ports);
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
