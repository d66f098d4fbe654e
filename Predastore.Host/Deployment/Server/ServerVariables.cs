using System.Text.RegularExpressions;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Minio.Mc;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The environment of <c>s3d server</c>. It notes what was asked for, so that no variable is ignored in silence.
/// </summary>
internal sealed partial class ServerVariables(Func<string, string?> environment, IEnumerable<string> names)
{
    // The store never looks for updates. Kubernetes sets the others for a service that is called minio.
    private static readonly string[] Harmless = ["MINIO_UPDATE", "MINIO_SERVICE_", "MINIO_PORT"];

    private readonly HashSet<string> _asked =
        [.. RootKey.Names, .. ServerSetting.All.SelectMany(row => row.Variables), EnvironmentFile.Variable];

    /// <summary>Adds the variables of the <see cref="EnvironmentFile"/> to a context, and prints its warnings.</summary>
    public static CommandContext WithFile(CommandContext context)
    {
        var file = EnvironmentFile.Load(context.Environment);
        foreach (string warning in file.Warnings)
            context.Error.WriteLine($"s3d: warning: {warning}");
        return context with { Environment = file.Find, Variables = () => context.Variables().Union(file.Names) };
    }

    /// <inheritdoc cref="Given.Find"/>
    public Given? Find(params string[] wanted)
    {
        _asked.UnionWith(wanted);
        return Given.Find(environment, wanted);
    }

    /// <summary>The event targets. A refused one only gives a warning, because earlier releases started with it.</summary>
    public List<TargetVariables> EventTargets(List<string> warnings)
    {
        List<TargetVariables> targets = NotifyVariables.Read(names, name => Find(name)?.Text);
        warnings.AddRange(targets.Select(target => target.Refusal).OfType<string>());
        return targets;
    }

    /// <summary>Warnings about the variables that nobody has asked for.</summary>
    /// <exception cref="StartupException">The store would be less safe, or other than meant, without some of them.</exception>
    public string[] Unused() => Judge(
        from name in names
        where name.StartsWith(MinioVariables.Prefix, StringComparison.Ordinal) && !_asked.Contains(name)
            && !Harmless.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
        select new Ignored(
            name, MinioVariables.AdviceFor(name),
            Stops: FindSetting(name) is { } given && MinioVariables.Protects(given, FindSetting)));

    /// <summary>As <see cref="Unused"/> for a node with a cluster file. MinIO's variables may be meant for a MinIO.</summary>
    public string[] UnknownOwn() => Judge([]);

    private string[] Judge(IEnumerable<Ignored> ofMinio)
    {
        IEnumerable<Ignored> own =
            from name in names
            where name.StartsWith(OwnVariables.Prefix, StringComparison.OrdinalIgnoreCase) && !OwnVariables.IsKnown(name)
            let meant = FindSetting(name) is null ? null : OwnVariables.Meant(name)
            select new Ignored(name, meant is null ? null : $"use {meant}", Stops: meant is not null);
        ILookup<bool, string> lines = ofMinio.Concat(own).OrderBy(one => one.Name, StringComparer.Ordinal)
            .GroupBy(one => (one.Stops, one.Advice), one => one.Name)
            .ToLookup(same => same.Key.Stops, same => $"{string.Join(", ", same)} {(same.Count() > 1 ? "have" : "has")} "
                + $"no effect in Predastore{(same.Key.Advice is { } advice ? $"; {advice}" : "")}");
        return lines.Contains(true)
            ? throw new StartupException($"{string.Join(". ", lines[true])}. To start, remove what has no effect", ExitCode.Usage)
            : [.. lines[false]];
    }

    // Null if the variable is empty, or if Kubernetes has set it for a service.
    private Given? FindSetting(string name)
        => Given.Find(environment, name) is { } given && !ServiceLink().IsMatch($"{name}={given.Text}") ? given : null;

    [GeneratedRegex(@"\A\w+_(SERVICE_(HOST|PORT\w*)=|PORT_\d+_(TCP|UDP|SCTP)\w*=|PORT=(tcp|udp|sctp)://)")]
    private static partial Regex ServiceLink();

    private sealed record Ignored(string Name, string? Advice, bool Stops);
}
