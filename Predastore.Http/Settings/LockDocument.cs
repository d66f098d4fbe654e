using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Settings;

/// <summary>Switches object lock on, for ever, and sets the default retention of new versions.</summary>
internal static class LockDocument
{
    private const int DaysMax = 36_500;
    private const int YearsMax = 100;

    public static readonly XmlShape Shape = One(
        "ObjectLockConfiguration", "ObjectLockEnabled", One("Rule", One("DefaultRetention", "Mode", "Days", "Years")));

    /// <exception cref="S3Exception">MalformedXML, InvalidRetentionPeriod.</exception>
    public static void Change(SettingChange change)
    {
        XmlNode root = XmlNode.Parse(change.Body, Shape);
        XmlNode? retention = root["Rule"]?["DefaultRetention"];
        if (root.TextOf("ObjectLockEnabled") != "Enabled" || (retention is null && root["Rule"] is not null && !change.IsImport))
            throw new S3Exception(S3Error.MalformedXml);
        UpdateBucket update = change.Update;
        (update.ObjectLock, update.SetDefaultRetention) = (true, true);
        update.DefaultRetention = retention is null ? null : Read(retention);

        // A client switches versioning on first. The import makes one change of all settings.
        if (change.IsImport)
            update.Versioning = Versioning.Enabled;
    }

    public static Action<S3XmlWriter>? Show(BucketRow bucket) => !bucket.ObjectLock ? null : xml =>
    {
        xml.Declaration().Root(Shape.Name).Element("ObjectLockEnabled", "Enabled");
        if (bucket.DefaultRetention is { Mode: not LockMode.LockNone } rule)
        {
            xml.Open("Rule").Open("DefaultRetention").Element("Mode", LockModes.Name(rule.Mode));
            xml.Element(rule.Days > 0 ? "Days" : "Years", rule.Days > 0 ? rule.Days : rule.Years).Close().Close();
        }

        xml.Close();
    };

    private static DefaultRetention Read(XmlNode node)
    {
        string? days = node.TextOf("Days"), years = node.TextOf("Years");
        if (days is null == years is null)
            throw new S3Exception(S3Error.MalformedXml);
        return new DefaultRetention
        {
            Mode = LockModes.Parse(node.TextOf("Mode")) ?? throw new S3Exception(S3Error.MalformedXml),
            Days = days is null ? 0 : Period(days, DaysMax),
            Years = years is null ? 0 : Period(years, YearsMax),
        };
    }

    private static uint Period(string text, int max)
    {
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long period))
            throw new S3Exception(S3Error.MalformedXml);
        if (period <= 0)
            throw S3Error.InvalidRetentionPeriod.Because("Default retention period must be a positive integer value.");
        return period <= max
            ? (uint)period
            : throw S3Error.InvalidRetentionPeriod.Because("Default retention period too large.");
    }
}
