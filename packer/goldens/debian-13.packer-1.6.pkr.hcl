packer {
  required_version = ">= 1.6.6"
}

variable "base_image" {
  type        = string
  description = "The debian-13 image to start from."
  default     = "base/base.qcow2"
}

variable "base_checksum" {
  type        = string
  description = "Checksum of the base image."
  default     = "sha256:0000000000000000000000000000000000000000000000000000000000000000"
}

variable "accelerator" {
  type        = string
  description = "kvm, or tcg where there is no KVM."
  default     = "kvm"
}

variable "cpus" {
  type        = number
  description = "Processors of the build machine."
  default     = 2
}

variable "memory" {
  type        = number
  description = "Memory of the build machine in MiB."
  default     = 2048
}

variable "output" {
  type        = string
  description = "The output folder for the disk."
  default     = "output"
}

variable "seed" {
  type        = string
  description = "Folder of user-data and meta-data; build.sh puts a key into a copy."
  default     = "cloud-init"
}

variable "ssh_private_key_file" {
  type        = string
  description = "A throw-away key; build.sh makes one for each run."
  default     = ""
}

variable "export_disk" {
  type        = list(string)
  description = "A further disk, such as [\"4096M\"], gets the finished root file system as a tar."
  default     = []
}

source "qemu" "clusteros" {
  accelerator          = var.accelerator
  cpus                 = var.cpus
  memory               = var.memory
  headless             = true
  iso_url              = var.base_image
  iso_checksum         = var.base_checksum
  disk_image           = true
  disk_size            = "8192M"
  disk_interface       = "virtio"
  disk_additional_size = var.export_disk
  format               = "qcow2"
  skip_compaction      = true
  net_device           = "virtio-net"
  output_directory     = var.output
  vm_name              = "lab-debian-13-amd64"
  boot_wait            = "1s"
  cd_label             = "CIDATA"

  cd_files = [
    "${var.seed}/user-data",
    "${var.seed}/meta-data",
  ]

  ssh_username           = "clusteros-build"
  ssh_private_key_file   = var.ssh_private_key_file
  ssh_timeout            = "30m"
  ssh_handshake_attempts = 300
  shutdown_command       = "sudo sh /tmp/clusteros/provision/leave.sh"
  shutdown_timeout       = "30m"
}

build {
  sources = ["source.qemu.clusteros"]

  # Upload the layers and scripts.
  provisioner "shell" {
    inline = ["mkdir -p /tmp/clusteros"]
  }

  provisioner "file" {
    source      = "upload/"
    destination = "/tmp/clusteros"
  }

  # Packages of all layers in one transaction.
  provisioner "shell" {
    inline = ["sudo sh /tmp/clusteros/provision/packages.sh"]
  }

  # 10-base: kernel and first boot
  provisioner "shell" {
    inline = ["sudo sh /tmp/clusteros/provision/apply-layer.sh /tmp/clusteros/layers/10-base"]
  }

  # 20-definition: the files of the definition
  provisioner "shell" {
    inline = ["sudo sh /tmp/clusteros/provision/apply-layer.sh /tmp/clusteros/layers/20-definition"]
  }

  # Build the initramfs, install the boot loader, and remove what belongs to the build.
  provisioner "shell" {
    inline = ["sudo sh /tmp/clusteros/provision/finish.sh"]
  }
}
