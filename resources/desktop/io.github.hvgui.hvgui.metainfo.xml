<?xml version="1.0" encoding="UTF-8"?>
<component type="desktop-application">
  <id>io.github.hvgui.hvgui</id>
  <name>hvgui</name>
  <summary>Cluster manager and simulator for Hyper-V style failover clusters</summary>
  <summary xml:lang="nl">Beheer en simulatie van failoverclusters in de stijl van Hyper-V</summary>
  <metadata_license>MIT</metadata_license>
  <project_license>MIT</project_license>
  <developer_name>The hvgui authors</developer_name>
  <description>
    <p>
      A cluster manager with a simulated cluster inside. Load the inventory of your own cluster or a sample, live
      migrate virtual machines, and simulate link and node failures. See in advance how long each step takes and which
      clients will notice. A real cluster is only changed if you allow that and confirm each step.
    </p>
    <p>Features:</p>
    <ul>
      <li>Live, quick and cold migration, with a forecast and real-time graphs</li>
      <li>Disks, snapshots, exports and imports, dynamic memory, processors and Cluster Shared Volumes</li>
      <li>Node, link and storage failures, and their effect on running operations</li>
      <li>Undo and rewind for every action; each lab is saved in one file that survives a power failure</li>
      <li>Tools to create, inspect, convert and merge real virtual hard disk files</li>
    </ul>
  </description>
  <launchable type="desktop-id">hvgui.desktop</launchable>
  <icon type="stock">hvgui</icon>
  <provides>
    <binary>hvgui</binary>
    <mediatype>application/x-hvgui-lab</mediatype>
    <mediatype>application/x-hvgui-recording</mediatype>
  </provides>
  <categories>
    <category>System</category>
    <category>Emulator</category>
  </categories>
  <url type="homepage">https://github.com/hvgui/hvgui</url>
  <content_rating type="oars-1.1"/>
  <releases>
    <release version="0.17.0" date="2027-01-09">
      <description>
        <p>Several VMs are planned together in one table, and reports and alerts tell what needs attention.</p>
      </description>
    </release>
    <release version="0.16.0" date="2027-01-05">
      <description>
        <p>A job gets the same answer in its dialog, in a drag, on the command line and in Python.</p>
      </description>
    </release>
    <release version="0.15.0" date="2027-01-04">
      <description>
        <p>Editing a disk file keeps its parent, a lab that a program saves keeps its history, and a request leaves alone what it doesn't name.</p>
      </description>
    </release>
    <release version="0.14.0" date="2027-01-04">
      <description>
        <p>A job shows what it leaves behind in a picture, one disk can move alone, and VMs restart without stopping their last partner unawares.</p>
      </description>
    </release>
    <release version="0.13.0" date="2027-01-04">
      <description>
        <p>A job says what it leaves behind, a VM's page shows what has happened to it, and VMs can share a base image.</p>
      </description>
    </release>
    <release version="0.12.0" date="2027-01-03">
      <description>
        <p>Jobs and boots share all the hardware that they use, and an interrupted change can be finished safely. Labs are saved in file version 13.</p>
      </description>
    </release>
    <release version="0.11.0" date="2027-01-02">
      <description>
        <p>A confirmation shows all that changes, and Dynamic Memory is judged by the whole load. Labs are saved in file version 12.</p>
      </description>
    </release>
    <release version="0.10.0" date="2027-01-01">
      <description>
        <p>Graphs can be read, zoomed and copied, and a migration can be tried under other conditions. Automatic checkpoints are simulated. Labs are saved in file version 11.</p>
      </description>
    </release>
    <release version="0.9.0" date="2027-01-01">
      <description>
        <p>Dialogs and a tour of twelve chapters show the ideas of Hyper-V, and each command of a script brings its guards. Labs are saved in file version 10.</p>
      </description>
    </release>
    <release version="0.8.0" date="2026-12-31">
      <description>
        <p>Lists show load and space, every page and job has one answer, and what wasn't read is marked. Scripts stop at their first failed guard. Labs are saved in file version 9.</p>
      </description>
    </release>
    <release version="0.7.0" date="2026-12-30">
      <description>
        <p>Pages keep their picture while jobs run, and jobs warn of what Health has found. Labs are saved in file version 8.</p>
      </description>
    </release>
    <release version="0.6.0" date="2026-12-29">
      <description>
        <p>Migrate, Add disk, Import and Dynamic Memory say what they checked. Labs are saved in file version 7.</p>
      </description>
    </release>
    <release version="0.5.0" date="2026-12-27">
      <description>
        <p>Every answer says what it doesn't know. Labs are saved in file version 6.</p>
      </description>
    </release>
    <release version="0.4.0" date="2026-12-26">
      <description>
        <p>Simulate Storage Spaces Direct, plan maintenance, and go back to any command of a lab.</p>
      </description>
    </release>
    <release version="0.2.0" date="2026-12-24">
      <description>
        <p>Read your own cluster, export runbooks, and simulate Windows Server up to 2025.</p>
      </description>
    </release>
    <release version="0.1.0" date="2026-11-26">
      <description>
        <p>The first release.</p>
      </description>
    </release>
  </releases>
</component>
