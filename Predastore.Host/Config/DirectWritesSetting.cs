namespace Predastore.Host.Config;

/// <summary>The switch for direct writes. It is not a shared setting, because it depends on a host's disks.</summary>
internal static class DirectWritesSetting
{
    public const string Variable = "S3D_DIRECT_WRITES";

    public static bool Parse(string? text) => text switch
    {
        null or "" or "on" => true,
        "off" => false,
        _ => throw new StartupException($"{Variable} is '{text}'; set it to 'on' or 'off'"),
    };
}
