using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Terminal;
using Predastore.Shards;

namespace Predastore.Host.Setup;

/// <summary>What somebody with a fresh development cluster needs: endpoint, CA file, keys and four commands to try.</summary>
internal static class Guide
{
    /// <summary>What to give to Prometheus for every node that has metrics.</summary>
    public static IEnumerable<Uri> MetricsPages(ClusterFile file, Func<string, string?> environment)
    {
        SettingValues settings = SettingValues.Read([NodeSetting.MetricsListen], row => Given.Find(environment, row.Variables));
        return from host in file.Nodes.Select(file.HostOf)
               let address = MetricsAddress.Find(settings.Over(file.Settings), host)
               where address is not null
               select MetricsAddress.PageOf(HostAddress.IsWildcard(address.Host) ? address with { Host = host } : address);
    }

    public static void Write(
        CommandContext context, ClusterFile file, string configFile, string caFile, string dataFolder, IEnumerable<Uri> metrics)
    {
        Uri[] endpoints = [.. file.Nodes.Select(node => StatusTarget.EndpointOf(file, node))];
        string first = endpoints[0].GetLeftPart(UriPartial.Authority);
        AuthEntry auth = file.Auths[0];
        string pages = string.Join(' ', metrics), ca = ShellText.Word(caFile);
        var secret = new RootKeyText(new(auth.AccessKeyId, auth.SecretAccessKey, configFile), context.MayShowSecrets);
        context.Out.WriteLine(
            $"""

            Endpoint     {string.Join(' ', endpoints.Select(endpoint => endpoint.GetLeftPart(UriPartial.Authority)))}
            CA file      {caFile}
            Access key   {auth.AccessKeyId}
            Secret key   {secret.ForReader}
            Region       {file.Region}
            Data dir     {dataFolder}
            Console      {(file.Of(NodeSetting.ConsolePort) is int console ? $"https://{endpoints[0].Host}:{console}/ (sign in with the access key)" : "off")}
            Metrics      {(pages.Length > 0 ? pages : "off")}

            To try it, in a shell:

              export AWS_ENDPOINT_URL={first} AWS_CA_BUNDLE={ca} AWS_DEFAULT_REGION={file.Region}
              export AWS_ACCESS_KEY_ID={ShellText.Word(auth.AccessKeyId)} AWS_SECRET_ACCESS_KEY={secret.ForShell}

            Go programs on the older AWS SDK stop with LoadCustomCABundleError where AWS_CA_BUNDLE is set.
            Run "unset AWS_CA_BUNDLE" for them and pass the CA with their own option, like: rclone --ca-cert {ca}

              aws s3 mb s3://demo
              aws s3 cp {ca} s3://demo/hello.pem
              aws s3 ls s3://demo
              {ThisProgram.Name} status --config {ShellText.Word(configFile)} --tls-ca {ca}

            """);
    }
}
