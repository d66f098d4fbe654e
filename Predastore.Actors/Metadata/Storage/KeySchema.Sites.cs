using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>
/// Keys of a site. The key of a setting is that of its bucket, its identity, or the usage of its account.
/// <code>
/// 00 07                                             site             -> SiteRow
/// A0 number 8                                       change           -> Setting, with only its names
/// A1 key of a setting                               its last change  -> number 8
/// A2 piece 8                                        staged settings  -> a part of a SettingList
/// A2 FF round 8, key of a setting                   staged setting   -> Setting
/// A3 bucket 8                                       suspended rules  -> BucketLinks
/// A4 bucket 8                                       dropped bucket   -> DroppedRow
/// A5 group 1, bucket, 00, key*, slot 12             note of a rejoin -> SiteNote
/// A6 key of a setting                               its base         -> Setting before its first change since a failover
/// </code>
/// </content>
public static partial class KeySchema
{
    internal const byte SettingChangeTable = 0xA0;
    internal const byte SettingNumberTable = 0xA1;
    internal const byte StagedTable = 0xA2;
    internal const byte SuspendedRulesTable = 0xA3;
    internal const byte DroppedTable = 0xA4;
    internal const byte SiteNoteTable = 0xA5;
    internal const byte SettingBaseTable = 0xA6;

    /// <summary>The row of the site.</summary>
    public static byte[] Site { get; } = [MetaTable, 7];

    internal static byte[] SettingChange(ulong number) => [SettingChangeTable, .. BytesOf(number)];

    internal static byte[] Staged(uint piece) => [StagedTable, .. BytesOf(piece)];

    internal static byte[] StagedRound(ulong round) => [StagedTable, byte.MaxValue, .. BytesOf(round)];

    internal static byte[] SettingNumber(Setting setting) => [SettingNumberTable, .. Of(setting)];

    internal static byte[] SettingBase(Setting setting) => [SettingBaseTable, .. Of(setting)];

    internal static byte[] Of(Setting setting) => setting.WhatCase switch
    {
        Setting.WhatOneofCase.Bucket => Bucket(setting.Bucket.Name),
        Setting.WhatOneofCase.Identity => Identity(setting.Identity.Kind, setting.Identity.Id),
        _ => AccountUsage(setting.Quota?.Account ?? ""),
    };

    // Revoked keys come first, then other settings, then writes.
    internal static byte[] Of(SiteNote note) =>
    [
        SiteNoteTable, (byte)Math.Min((int)note.Kind, (int)SiteNoteKind.SiteNoteMerged),
        .. Encoding.UTF8.GetBytes(note.Bucket), 0,
        .. Slot(0, 0, note.Key, note.Slot).AsSpan(BucketBytes),
    ];
}
